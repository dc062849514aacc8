"""Measures the CPU time of a Volcano session that binds one new gang beside thousands of other groups.

    python -m e2e.perf.sessions
    python -m e2e.perf.sessions --groups 500 --nodes 100 --scenario running --scenario oversized

The cluster is in memory. A session includes the status reporter and the metrics listener, but not their writes.
Before each one a running gang ends and another tenant's gang of two arrives. See `e2e.perf.gangs` for the wait on a
real API server.
"""

from __future__ import annotations

import argparse
import asyncio
import gc
import statistics
import time
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from e2e import berth
from e2e.chart import CHART
from scheduler.api.decode import decode_object
from scheduler.api.hypernodes import HYPER_NODES
from scheduler.api.volcano import API_VERSION, GROUP_NAME
from scheduler.assembly.build import assemble, connect
from scheduler.client.kinds import PODS, resource_for_kind
from scheduler.client.memory import MemoryCluster, MemoryWriter
from scheduler.config.features import FeatureGates
from scheduler.config.load import default_config
from scheduler.config.volcano.load import parse_conf
from scheduler.metrics.exposition import render
from scheduler.plugins.registry import IN_TREE
from scheduler.volcano.kinds import POD_GROUPS, QUEUES
from scheduler.volcano.metrics import VolcanoMetrics
from scheduler.volcano.runner import runner_of
from scheduler.volcano.status.reporter import StatusReporter

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.api.kinds import Kind

Object = dict[str, Any]
CONF = (CHART / "volcano" / "scheduler.conf").read_text()
NODE_CPUS = 16
_CUSTOM: dict[str, Kind[Any]] = {"PodGroup": POD_GROUPS, "Queue": QUEUES, "HyperNode": HYPER_NODES}
SCENARIOS = {
    "running": "running",
    "oversized": "whose pods fit on no node",
    "distinct": "whose pods fit on no node, all with different requests",
    "partial": "for which only one of two pods fits",
    "limited": "above their queue's capability",
    "unadmitted": "that cannot be enqueued",
    "evicting": "like oversized, with preempt and reclaim",
    "claimless": "whose PersistentVolumeClaim is missing",
    "affinity": "whose required pod affinity matches nothing",
}


class Figures(NamedTuple):
    """CPU milliseconds: the median session, and one scrape of all metrics."""

    session: float
    scrape: float


def queue(name: str, **spec: Any) -> Object:
    """Return an open Queue."""
    header = {"apiVersion": API_VERSION, "kind": "Queue", "metadata": {"name": name}}
    return {**header, "spec": spec, "status": {"state": "Open"}}


def gang(name: str, namespace: str, cpu: str, group: Object | None = None, **pod: Any) -> list[Object]:
    """Return a PodGroup and its two pods, which have a label and an owner of their own."""
    pods = [berth.pod(f"{name}-{index}", namespace, scheduler="volcano", cpu=cpu, **pod) for index in range(2)]
    owner = {"apiVersion": "example.com/v1", "kind": "Run", "name": name, "uid": name, "controller": True}
    for member in pods:
        member["metadata"] |= {"annotations": {GROUP_NAME: name}, "labels": {"run": name}, "ownerReferences": [owner]}
    header = {"apiVersion": API_VERSION, "kind": "PodGroup", "metadata": {"name": name, "namespace": namespace}}
    return [{**header, "spec": {"minMember": 2, **(group or {})}}, *pods]


def crowd_gang(scenario: str, number: int, nodes: int) -> list[Object]:
    """Return one of a scenario's groups. All are in the queue `default`, except that `limited` uses `small`."""
    name, too_large = f"crowd-{number}", 1000 * (NODE_CPUS + 1)
    if scenario == "running":
        group, *pods = gang(name, "crowd", "10m", {"minResources": {"cpu": "20m"}}, nodeName=f"node-{number % nodes}")
        return [item | {"status": {"phase": "Running"}} for item in (group, *pods)]
    term = {"labelSelector": {"matchLabels": {"run": "absent"}}, "topologyKey": "kubernetes.io/hostname"}
    arguments: dict[str, Object] = {
        "distinct": {"cpu": f"{too_large + number}m"},
        "partial": {"cpu": "9", "nodeSelector": {"kubernetes.io/hostname": "node-0"}},
        "limited": {"cpu": "2", "group": {"queue": "small"}},
        "unadmitted": {"cpu": "1", "group": {"minResources": {"cpu": str(2 * NODE_CPUS * nodes)}}},
        "claimless": {"cpu": "1", "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": name}}]},
        "affinity": {
            "cpu": "1",
            "affinity": {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}},
        },
    }
    return gang(name, "crowd", **arguments.get(scenario, {"cpu": f"{too_large}m"}))


def conf_for(scenario: str) -> str:
    """Return the text of a scenario's scheduler.conf."""
    return CONF.replace("backfill", "preempt, reclaim, backfill") if scenario == "evicting" else CONF


def _node(name: str) -> Object:
    meta = {"name": name, "labels": {"kubernetes.io/hostname": name}}
    status = {"allocatable": {"cpu": str(NODE_CPUS), "memory": "64Gi", "pods": "110"}}
    return {"apiVersion": "v1", "kind": "Node", "metadata": meta, "status": status}


class Bench:
    """A scheduler on an in-memory cluster, with a clock that skips the rests between sessions."""

    def __init__(self, conf: str) -> None:
        self.cluster, self._now, gates = MemoryCluster(), 0.0, FeatureGates.parse()
        self.scheduler = assemble(
            default_config(feature_gates=gates),
            registry=IN_TREE,
            gates=gates,
            writer=MemoryWriter(self.cluster),
            volcano=parse_conf(conf, "conf"),
            volcano_clock=lambda: self._now,
        )
        runner, handle = runner_of(self.scheduler), self.scheduler.handle
        assert runner is not None
        assert handle is not None
        self.runner = runner
        runner.listeners += [StatusReporter(handle, runner.name).publish, VolcanoMetrics(handle).observe]
        connect(self.scheduler, self.cluster)
        self.cluster.sync()

    @staticmethod
    def decode(item: Object) -> Any:
        """Return a manifest in the form that the cluster stores."""
        kind = _CUSTOM.get(item["kind"])
        return kind.stored(item) if kind else decode_object(msgspec.json.encode(item))

    def put(self, items: Iterable[Object]) -> None:
        """Create objects."""
        for item in items:
            self.cluster.put(self.decode(item))

    def delete(self, items: Sequence[Object]) -> None:
        """Delete pods and PodGroups."""
        for item in items:
            resource = PODS if item["kind"] == "Pod" else resource_for_kind(POD_GROUPS)
            self.cluster.delete(resource, item["metadata"]["namespace"], item["metadata"]["name"])

    async def session(self) -> float:
        """Run a session and its writes, and return the session's CPU seconds."""
        self._now += 60
        self.runner.invalidate()
        started, ended = time.process_time(), []
        self.runner.listeners.append(lambda _: ended.append(time.process_time()))
        await self.runner.take_turn()
        self.runner.listeners.pop()
        await asyncio.sleep(1.1)  # Statuses are written after a second.
        await self.scheduler.settle()
        return ended[0] - started


async def measure(scenario: str, groups: int, nodes: int, rounds: int) -> Figures:
    """Return a scenario's figures. Raises RuntimeError if a new gang is not bound in its first session."""
    bench = Bench(conf_for(scenario))
    bench.put([_node(f"node-{number}") for number in range(nodes)])
    bench.put([queue("root"), queue("default"), queue("small", capability={"cpu": "1"})])
    bench.put([item for number in range(groups) for item in crowd_gang(scenario, number, nodes)])
    for _ in range(2):
        await bench.session()
    gc.collect()
    gc.freeze()  # as `berth run` does after its first sync
    seconds, previous = [], list[Object]()
    for number in range(rounds):
        bench.delete(previous)
        bench.put(previous := gang(f"new-{number}", "other", "1"))
        seconds.append(await bench.session())
        if not all(bench.cluster.get(PODS, "other", pod["metadata"]["name"]).spec.node_name for pod in previous[1:]):
            raise RuntimeError(f"{scenario}: the new gang was not bound")
    started = time.process_time()
    render(bench.scheduler.metrics.registry)
    gc.unfreeze()
    return Figures(1000 * statistics.median(seconds), 1000 * (time.process_time() - started))


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the benchmark and return the exit code."""
    parser = argparse.ArgumentParser(prog="python -m e2e.perf.sessions", description=__doc__, allow_abbrev=False)
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    parser.add_argument("--scenario", choices=SCENARIOS, action="append", help="default: all")
    parser.add_argument("--groups", type=int, default=5000, help="default %(default)s")
    parser.add_argument("--nodes", type=int, default=1000, help="default %(default)s")
    parser.add_argument("--rounds", type=int, default=5, help="sessions measured (default %(default)s)")
    options = parser.parse_args(arguments)
    print(f"| {options.groups} groups | CPU ms per session | per scrape |\n|---|---|---|")
    for scenario in options.scenario or SCENARIOS:
        figures = asyncio.run(measure(scenario, options.groups, options.nodes, options.rounds))
        print(f"| {scenario}: {SCENARIOS[scenario]} | {figures.session:.0f} | {figures.scrape:.0f} |", flush=True)
    return 0


if __name__ == "__main__":
    raise SystemExit(main())
