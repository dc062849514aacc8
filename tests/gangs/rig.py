"""A scheduler with pod groups on an in-memory cluster."""

from __future__ import annotations

import random
from typing import TYPE_CHECKING, Any

from scheduler.api.pod_groups import POD_GROUPS, Condition
from scheduler.assembly.build import assemble, connect
from scheduler.client.kinds import PODS, resource_for_kind
from scheduler.client.memory import MemoryCluster, MemoryWriter
from scheduler.config.features import FeatureGates
from scheduler.config.load import load_config
from scheduler.cycle.self_check import check
from scheduler.explain.recording.store import RecordStore
from scheduler.plugins.registry import IN_TREE
from tests import builders
from tests.cycle.rig import Clock, Rig

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from scheduler.api.pod_groups import PodGroup

GROUPS = resource_for_kind(POD_GROUPS)
RACK = "example.com/rack"
IN_ONE_RACK = {"schedulingConstraints": {"topology": [{"key": RACK}]}}
TOGETHER = {"disruptionMode": {"all": {}}}


def machine(name: str, cpu: int = 1, rack: str = "") -> builders.NodeBuilder:
    """A node with this many CPUs."""
    return builders.node(name).capacity(cpu=str(cpu), memory="8Gi", pods="110").label({RACK: rack} if rack else {})


def plain(name: str, priority: int = 0) -> builders.PodBuilder:
    """A pod that takes one CPU."""
    return builders.pod(name).uid(name).cpu("1").priority(priority)


def member(name: str, priority: int = 0) -> builders.PodBuilder:
    """A pod that takes one CPU. "train-0" belongs to the group "train"."""
    return plain(name, priority).set("spec.schedulingGroup", {"podGroupName": name.rpartition("-")[0]})


def members(group: str, count: int, priority: int = 0) -> list[builders.PodBuilder]:
    """The first members of a group."""
    return [member(f"{group}-{index}", priority) for index in range(count)]


def pod_group(name: str, min_count: int | None, **spec: Any) -> Any:
    """A stored PodGroup; a basic one if `min_count` is None."""
    policy = {"basic": {}} if min_count is None else {"gang": {"minCount": min_count}}
    metadata = {"namespace": "default", "name": name, "uid": f"uid-{name}"}
    return POD_GROUPS.stored({"metadata": metadata, "spec": {"schedulingPolicy": policy, **spec}})


class GangRig(Rig):
    """The default profile with GenericWorkload, decision records and the self-check. `plugins` adds factories."""

    def __init__(
        self,
        *,
        topology: bool = False,
        writer: Callable[[MemoryCluster], Any] = MemoryWriter,
        plugins: Mapping[str, Any] | None = None,
        checked: bool = True,
        release: tuple[int, int] = (1, 37),
    ) -> None:
        gates = FeatureGates({"GenericWorkload": True, "TopologyAwareWorkloadScheduling": topology}, release)
        self.cluster, self.clock, self.records = MemoryCluster(), Clock(), RecordStore()
        self.writer = writer(self.cluster)
        registry = {**IN_TREE, **(plugins or {})}
        document = {
            "apiVersion": "kubescheduler.config.k8s.io/v1",
            "kind": "KubeSchedulerConfiguration",
            "profiles": [{"plugins": {"multiPoint": {"enabled": [{"name": name} for name in plugins or ()]}}}],
        }
        config = load_config(document, source="test", known_plugins=registry, feature_gates=gates)
        self.scheduler = assemble(
            config,
            registry=registry,
            gates=gates,
            writer=self.writer,
            clock=self.clock,
            random_source=random.Random(7),
            checked=check if checked else None,
            journal=self.records,
        )
        self.queue, self.state, self.metrics = self.scheduler.queue, self.scheduler.state, self.scheduler.metrics
        self.handlers = connect(self.scheduler, self.cluster)
        self.cluster.sync()

    def group(self, name: str, min_count: int | None, **spec: Any) -> PodGroup:
        """Create or replace a PodGroup."""
        return POD_GROUPS.read(self.cluster.put(pod_group(name, min_count, **spec)))

    async def retry(self) -> None:
        """Let every backoff end, and schedule."""
        self.clock.advance(12)
        self.queue.flush_backoff()
        await self.run()

    def bound(self) -> dict[str, str]:
        """The node of each bound pod."""
        return {pod.metadata.name: pod.spec.node_name for pod in self.cluster.list(PODS) if pod.spec.node_name}

    def message(self, name: str) -> str:
        """The message of a pod's PodScheduled condition."""
        condition = self.condition(name)
        return "" if condition is None else condition.message

    def conditions(self, name: str) -> tuple[Condition, ...]:
        """The conditions of a PodGroup."""
        return POD_GROUPS.read(self.cluster.get(GROUPS, "default", name)).status.conditions

    def verdict(self, name: str) -> tuple[str, str, str]:
        """The status, reason and message of a PodGroup's last condition."""
        condition = self.conditions(name)[-1]
        return condition.status, condition.reason, condition.message

    def sample(self, name: str, **labels: str) -> float | None:
        """The value of a metric."""
        return self.metrics.registry.get_sample_value(name, labels)
