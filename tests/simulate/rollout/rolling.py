"""Runs a workload, applies a change to it, and reports the outcome."""

from __future__ import annotations

import asyncio
from collections import Counter
from typing import TYPE_CHECKING, Any, NamedTuple

from scheduler.client.kinds import PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES, PODS
from scheduler.simulate.controllers.apply import apply_workload
from scheduler.simulate.findings import FindingKind
from scheduler.simulate.whatif.scale import make_missing_pods
from scheduler.simulate.workloads import workload_of
from scheduler.simulate.world import World
from tests.builders import node
from tests.simulate.simulating import ran, simulation

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.api.meta import Model
    from scheduler.api.objects import Pod
    from scheduler.simulate.decisions import PodDecision
    from scheduler.simulate.findings import Finding
    from scheduler.simulate.workloads import Workload


class Outcome(NamedTuple):
    pods: list[Pod]
    decisions: Sequence[PodDecision]
    findings: list[Finding]

    @property
    def counts(self) -> tuple[int, int, int]:
        """The numbers of old, new running and new pending pods."""
        found = Counter((pod.spec.containers[0].image, bool(pod.spec.node_name)) for pod in self.pods)
        return found["old", True] + found["old", False], found["new", True], found["new", False]

    @property
    def stuck(self) -> str:
        return "".join(str(finding) for finding in self.findings if finding.kind is FindingKind.STUCK_ROLLOUT)


def workload(kind: str, image: str, cpu: int = 1, pod: dict[str, Any] | None = None, **spec: Any) -> Workload:
    """Return the workload `web`. `spec` may include `type` and the fields of `rollingUpdate`."""
    rolling = {key: spec.pop(key) for key in ("maxSurge", "maxUnavailable", "partition") if key in spec}
    strategy = {"type": spec.pop("type", "RollingUpdate"), "rollingUpdate": rolling}
    containers = [{"name": "main", "image": image, "resources": {"requests": {"cpu": cpu}}}]
    spec = {
        "replicas": 3,
        "selector": {"matchLabels": {"app": "web"}},
        "template": {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": containers, **(pod or {})}},
        "strategy" if kind == "Deployment" else "updateStrategy": strategy,
        **spec,
    }
    found = workload_of({"kind": kind, "metadata": {"name": "web"}, "spec": spec}, "test")
    assert found is not None
    return found


def changed(old: Workload, new: Workload, cpus: Sequence[int], *objects: Model) -> World:
    """Return a world in which `old` was scheduled on nodes of these sizes, and `new` was then applied."""
    nodes = [node(f"n{index}").capacity(cpu=str(cpu)).build() for index, cpu in enumerate(cpus)]
    before = World([*nodes, *objects], [old])
    make_missing_pods(before)
    cluster = ran(*before.objects()).cluster
    stored = [*cluster.list(PODS), *cluster.list(PERSISTENT_VOLUME_CLAIMS), *cluster.list(PERSISTENT_VOLUMES)]
    world = World([*before.objects(), *stored], [apply_workload(old, new)])
    for _ in stored:  # Skip the UIDs that the first world assigned.
        world.uid()
    make_missing_pods(world)
    return world


def outcome(world: World, **options: Any) -> Outcome:
    made = simulation(*world.objects(), world=world, **options)
    decisions = asyncio.run(made.run())
    return Outcome(made.cluster.list(PODS), decisions, made.findings)
