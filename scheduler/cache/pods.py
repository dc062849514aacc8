"""Pods as compact records, and the table of those that are assigned to a node."""

from __future__ import annotations

import sys
import weakref
from functools import lru_cache
from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.api import vgpu
from scheduler.api.conditions import (
    DISRUPTION_TARGET,
    POD_SCHEDULED,
    find_condition,
    is_terminating,
    pod_priority,
)
from scheduler.api.objects import ObjectReference
from scheduler.api.times import parse_time

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Sequence
    from collections.abc import Set as AbstractSet

    from scheduler.api.objects import Pod, PodCondition
    from scheduler.api.pod import PodExtendedResourceClaimStatus, PodResourceClaimStatus
    from scheduler.cache.shapes import PodShape, ShapeTable, Usage

NO_ROW: Final = -1
"""The row of a pod whose node does not exist."""


class PodInfo(msgspec.Struct, gc=False, eq=False, kw_only=True):
    """The scheduler's record of a pod, compared by identity. The other fields are in `shape`.

    Times are seconds since the epoch. `row` is the node's row while the pod is counted there.
    """

    uid: str
    namespace: str
    name: str
    shape: PodShape
    usage: Usage
    node_name: str = ""
    nominated_node_name: str = ""
    scheduler_name: str = ""
    priority: int = 0
    priority_class_name: str = ""
    preemption_policy: str | None = None
    created: float = 0.0
    start_time: float | None = None
    terminating: bool = False
    phase: str = ""
    resource_version: str = ""
    generation: int = 0
    scheduled_condition: PodCondition | None = None
    """The condition PodScheduled, so that only a changed one is written."""
    preempted: bool = False
    """Whether a scheduler has preempted it: condition DisruptionTarget with reason PreemptionByScheduler."""
    condition_types: tuple[str, ...] = ()
    """The types of all its conditions, in their order."""
    gates: tuple[str, ...] = ()
    claim_statuses: tuple[PodResourceClaimStatus, ...] = ()
    """The ResourceClaims generated from templates. Unlike the spec, they differ between the pods of a shape."""
    extended_claim_status: PodExtendedResourceClaimStatus | None = None
    group: str = ""
    """The name of its scheduling.k8s.io PodGroup, or ""."""
    vgpu_shares: str | None = None
    """Its shares of GPUs, as in `vgpu.SHARES`. None until it is bound, or until they are chosen for an assumed pod."""
    vgpu_options: vgpu.Options = ()
    vgpu_group: str = ""
    row: int = NO_ROW

    @property
    def claim_names(self) -> dict[str, str | None]:
        """The ResourceClaim for each entry of `spec.resourceClaims`: None if not needed, absent until generated."""
        direct = [claim for claim in self.shape.pod.spec.resource_claims if claim.resource_claim_name]
        generated = {status.name: status.resource_claim_name for status in self.claim_statuses}
        return generated | {claim.name: claim.resource_claim_name for claim in direct}

    @property
    def key(self) -> str:
        """namespace/name."""
        return f"{self.namespace}/{self.name}"

    @property
    def group_key(self) -> tuple[str, str]:
        """The namespace and name of its PodGroup."""
        return self.namespace, self.group

    @property
    def reference(self) -> ObjectReference:
        """The reference to the pod in events."""
        return ObjectReference(
            api_version="v1",
            kind="Pod",
            namespace=self.namespace,
            name=self.name,
            uid=self.uid,
            resource_version=self.resource_version,
        )

    def on(self, node_name: str) -> PodInfo:
        """Return a copy that is assigned to a node."""
        placed: PodInfo = msgspec.structs.replace(self, node_name=node_name, row=NO_ROW)
        return placed


@lru_cache(maxsize=1024)
def _shared(types: tuple[str, ...]) -> tuple[str, ...]:
    """Intern a tuple of condition types."""
    return types


def pod_info(pod: Pod, shapes: ShapeTable) -> PodInfo:
    """Build the record of a pod. Texts that many pods have in common are interned."""
    meta, spec, status = pod.metadata, pod.spec, pod.status
    shape, annotations = shapes.shape(pod), meta.annotations
    target = scheduled = None
    types: tuple[str, ...] = ()
    if status.conditions:
        target, scheduled = find_condition(pod, DISRUPTION_TARGET), find_condition(pod, POD_SCHEDULED)
        types = _shared(tuple([condition.type for condition in status.conditions]))
    return PodInfo(
        uid=meta.uid,
        namespace=shape.namespace,
        name=meta.name,
        shape=shape,
        usage=shapes.usage(shape, pod),
        node_name=sys.intern(spec.node_name),
        nominated_node_name=status.nominated_node_name,
        scheduler_name=sys.intern(spec.scheduler_name),
        priority=pod_priority(pod),
        priority_class_name=sys.intern(spec.priority_class_name),
        preemption_policy=spec.preemption_policy and sys.intern(spec.preemption_policy),
        created=parse_time(meta.creation_timestamp) if meta.creation_timestamp else 0.0,
        start_time=parse_time(status.start_time) if status.start_time else None,
        terminating=is_terminating(pod),
        phase=sys.intern(status.phase),
        resource_version=meta.resource_version,
        generation=meta.generation,
        scheduled_condition=scheduled,
        preempted=target is not None and target.status == "True" and target.reason == "PreemptionByScheduler",
        condition_types=types,
        gates=tuple([gate.name for gate in spec.scheduling_gates]) if spec.scheduling_gates else (),
        claim_statuses=status.resource_claim_statuses,
        extended_claim_status=status.extended_resource_claim_status,
        group=(spec.scheduling_group.pod_group_name or "") if spec.scheduling_group else "",
        vgpu_shares=annotations.get(vgpu.SHARES, "") if spec.node_name else None,
        vgpu_options=vgpu.options_of(annotations) if annotations else (),
        vgpu_group=vgpu.group_of(annotations) if annotations else "",
    )


class PodSubscribers(list["weakref.WeakMethod[Callable[[PodInfo, int], None]]"]):
    """Bound methods that receive (pod, 1) or (pod, -1), for as long as their instances live."""

    def add(self, method: Callable[[PodInfo, int], None], present: Iterable[PodInfo]) -> None:
        """Call a method for the present pods, and subscribe it."""
        for pod in present:
            method(pod, 1)
        self.append(weakref.WeakMethod(method, self.remove))

    def notify(self, pod: PodInfo, sign: int) -> None:
        """Call every method."""
        for subscriber in tuple(self):
            if (method := subscriber()) is not None:
                method(pod, sign)


class PodTable:
    """Assigned pods by UID and by node name. The node need not exist.

    A node's pods are in kube-scheduler's order, which breaks ties between preemption victims: additions append, and
    removal moves the last pod into the gap (pkg/scheduler/framework/types.go, removeFromSlice). An update is a removal
    and an addition.
    """

    __slots__ = ("_by_node", "_by_uid", "_followers", "_places", "_subscribers")

    def __init__(self) -> None:
        self._by_uid: dict[str, PodInfo] = {}
        self._by_node: dict[str, list[PodInfo]] = {}
        self._places: dict[str, int] = {}
        self._followers: list[weakref.ref[set[str]]] = []
        self._subscribers = PodSubscribers()

    def __len__(self) -> int:
        return len(self._by_uid)

    def __iter__(self) -> Iterator[PodInfo]:
        return iter(self._by_uid.values())

    def get(self, uid: str) -> PodInfo | None:
        """The pod of that uid, if assigned."""
        return self._by_uid.get(uid)

    def among(self, uids: AbstractSet[str]) -> AbstractSet[str]:
        """Return the subset of these UIDs that is assigned."""
        return uids & self._by_uid.keys()

    def on_node(self, name: str) -> list[PodInfo]:
        """The pods assigned to a node."""
        return list(self._by_node.get(name, ()))

    def add(self, pod: PodInfo) -> None:
        """Store a pod, which is not there yet, under its node's name."""
        self._by_uid[pod.uid] = pod
        on_node = self._by_node.setdefault(pod.node_name, [])
        self._places[pod.uid] = len(on_node)
        on_node.append(pod)
        if self._followers:
            self._touch(pod.node_name)
        if self._subscribers:
            self._subscribers.notify(pod, 1)

    def remove(self, pod: PodInfo) -> None:
        """Forget a pod that was added."""
        del self._by_uid[pod.uid]
        place = self._places.pop(pod.uid)
        on_node = self._by_node[pod.node_name]
        last = on_node.pop()
        if place < len(on_node):
            on_node[place] = last
            self._places[last.uid] = place
        if not on_node:
            del self._by_node[pod.node_name]
        if self._followers:
            self._touch(pod.node_name)
        if self._subscribers:
            self._subscribers.notify(pod, -1)

    def subscribe(self, method: Callable[[PodInfo, int], None]) -> None:
        """Call a bound method with (pod, 1) for each present or added pod, and with (pod, -1) for each removed one.

        That includes assumed pods and trials. The subscription ends with the method's instance. It must not raise.
        """
        self._subscribers.add(method, self)

    def follow(self) -> set[str]:
        """Return a set that collects the names of nodes whose pods or pod order change.

        It is updated while the caller holds it, and the caller clears it.
        """
        touched: set[str] = set()
        self._followers.append(weakref.ref(touched, self._followers.remove))
        return touched

    def forget_node(self, name: str) -> None:
        """Remove the name of a departed node from the sets that `follow` returned."""
        for follower in self._followers:
            touched = follower()
            if touched is not None:
                touched.discard(name)

    def _touch(self, name: str) -> None:
        for follower in self._followers:
            touched = follower()
            if touched is not None:
                touched.add(name)

    def arrange(self, name: str, pods: Sequence[PodInfo]) -> None:
        """Restore an earlier order of a node's pods."""
        if pods:
            self._by_node[name] = list(pods)
            self._places.update((pod.uid, place) for place, pod in enumerate(pods))
            self._touch(name)
