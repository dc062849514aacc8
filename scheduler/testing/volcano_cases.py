"""Runs one Volcano session on an in-memory cluster, through the same runner as `berth run`.

A case is {"id", "conf": the text of scheduler.conf, "objects": [...]}. The result has "binds" and "pipelined" (pod to
node), "evictions", "phases" (of every PodGroup), "scores" (pod to node to total) and, with vGPU, "devices" (bound pod
to its volcano.sh/vgpu-ids-new). Names are namespace/name.
"""

from __future__ import annotations

import asyncio
import time
from random import Random
from typing import TYPE_CHECKING, Any

from scheduler.assembly.build import assemble, connect
from scheduler.assembly.declarations import watched_kinds
from scheduler.assembly.volcano_settings import volcano_profile
from scheduler.client.memory import MemoryCluster, MemoryWriter
from scheduler.config.load import default_config
from scheduler.config.volcano.load import parse_conf
from scheduler.volcano.kinds import WATCHES
from scheduler.volcano.model.job import NO_GROUP
from scheduler.volcano.runner import runner_of

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

    from scheduler.api.kinds import Kind
    from scheduler.config.features import FeatureGates
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.framework.handle import Factory
    from scheduler.metrics.scheduler_metrics import SchedulerMetrics


def kinds_of(conf: str) -> list[Kind[Any]]:
    """Return the kinds that a session reads under a conf. Raises ConfigError."""
    return [*WATCHES, *watched_kinds([volcano_profile(parse_conf(conf, "conf"), "conf")])]


def run_case(
    conf: str, objects: Iterable[Any], registry: Mapping[str, Factory], gates: FeatureGates, metrics: SchedulerMetrics
) -> dict[str, Any]:
    """Return the decisions that passed the final check. Raises ConfigError, or ValueError for an invalid object."""
    now = time.time()  # Age breaks ties, so all objects without a creation timestamp get the same one.
    cluster = MemoryCluster(objects, now=lambda: now)
    scheduler = assemble(
        default_config(feature_gates=gates),
        registry=registry,
        gates=gates,
        writer=MemoryWriter(cluster),
        metrics=metrics,
        random_source=Random(0),
        volcano=parse_conf(conf, "conf"),
    )
    return asyncio.run(_run_session(scheduler, cluster))


async def _run_session(scheduler: Scheduler, cluster: MemoryCluster) -> dict[str, Any]:
    connect(scheduler, cluster).errors.raise_as = ValueError
    cluster.sync()
    runner = runner_of(scheduler)
    assert runner is not None
    runner.engine.keep_scores = True
    result = await runner.step()
    phases = {key: job.group.status.phase for key, job in runner.cache.jobs.items() if job.group is not NO_GROUP}
    answer: dict[str, Any] = {
        "binds": {key: placement.node for key, placement in result.binds.items()},
        "evictions": sorted(result.evictions),
        "pipelined": {key: placement.node for key, placement in result.pipelined.items()},
        "phases": phases | {key: job.phase for key, job in result.jobs.items()},
        "scores": result.scores,
    }
    if runner.engine.pool.cards is not None:
        placed = (scheduler.state.pods.get(placement.pod.uid) for placement in result.binds.values())
        answer["devices"] = {pod.key: pod.vgpu_shares for pod in placed if pod is not None and pod.vgpu_shares}
    if result.errors:
        answer["error"] = "; ".join(result.errors)
    return answer
