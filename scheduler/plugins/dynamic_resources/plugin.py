"""The DynamicResources plugin: allocates devices to a pod's claims and to its extended resources."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import msgspec
import numpy as np

from scheduler.cache.state import ClusterState
from scheduler.client.memory import MemoryCluster, MemoryWriter
from scheduler.config.args.dynamic_resources import DynamicResourcesArgs
from scheduler.config.features import FeatureGates
from scheduler.devices.requests import AllocationError, claim_key
from scheduler.devices.rules import rules_of
from scheduler.devices.state import devices_of, set_rules
from scheduler.framework import names
from scheduler.framework.arithmetic import normalize
from scheduler.framework.group import GroupPostFilter
from scheduler.framework.group_points import GroupPostFilterResult, PodGroupPostFilterPlugin
from scheduler.framework.handle import Handle
from scheduler.framework.interface import (
    EnqueueExtensions,
    FilterPlugin,
    PostFilterPlugin,
    PostFilterResult,
    PreBindPlugin,
    PreEnqueuePlugin,
    PreFilterPlugin,
    ReservePlugin,
    ScorePlugin,
)
from scheduler.framework.status import SKIP, PluginError, Status, error, unresolvable, unschedulable
from scheduler.plugins.dynamic_resources import extended, kinds
from scheduler.plugins.dynamic_resources.budget import Budgets
from scheduler.plugins.dynamic_resources.claim_client import ClaimClient
from scheduler.plugins.dynamic_resources.claims import ClaimError, claims_of, consumers
from scheduler.plugins.dynamic_resources.cleanup import Cleanup
from scheduler.plugins.dynamic_resources.demand import check_allocated, demand_of, needs_devices
from scheduler.plugins.dynamic_resources.duplicates import DuplicateReporter
from scheduler.plugins.dynamic_resources.evaluation import Evaluation
from scheduler.plugins.dynamic_resources.extended import device_resources
from scheduler.plugins.dynamic_resources.hints import DeviceHints
from scheduler.plugins.dynamic_resources.holds import Holds
from scheduler.plugins.dynamic_resources.prebind import PreBinder, Reservation

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable, Sequence

    from scheduler.api.devices import AllocationResult
    from scheduler.cache.nodes import NodeView
    from scheduler.cache.objects import ObjectStore
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.shapes import PodShape
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.events import EventHint
    from scheduler.framework.group_points import FailedGroup
    from scheduler.framework.interface import Codes, Scores

NAME: Final = names.DYNAMIC_RESOURCES
_NOT_PREPARED: Final = "not found"
"""kube-scheduler's error for an extension point that runs without PreFilter."""


class Attempt(msgspec.Struct):
    """The plugin's entry in `Cycle.data` for a pod that needs devices. For other pods the entry is None."""

    evaluation: Evaluation
    reservation: Reservation | None = None
    deallocating: list[str] = []
    epoch: object = msgspec.field(default_factory=object)


class DynamicResources(
    PreEnqueuePlugin,
    PreFilterPlugin,
    FilterPlugin,
    PostFilterPlugin,
    ScorePlugin,
    ReservePlugin,
    PreBindPlugin,
    EnqueueExtensions,
    GroupPostFilter,
    PodGroupPostFilterPlugin,
):
    """Source: pkg/scheduler/framework/plugins/dynamicresources/dynamicresources.go.

    With `for_groups`, pods share a claim that is still being allocated, and a failed binding cycle keeps its
    reservations until `group_post_filter`. The same applies to members of kube-scheduler's pod groups.
    """

    name = NAME
    watches = kinds.WATCHES
    writes = kinds.WRITES
    explainer_path = "scheduler.plugins.dynamic_resources.explain:DevicesExplainer"
    sees_labels = False
    hints_see_labels = False
    feasible_only = True
    may_fail = True
    normalizes = True
    by_highest = True
    bounded = True
    parallel = True

    def __init__(
        self, args: DynamicResourcesArgs | None = None, handle: Handle | None = None, *, for_groups: bool = False
    ) -> None:
        handle = handle or Handle(ClusterState(), MemoryWriter(MemoryCluster()), FeatureGates().enabled)
        args = (args or DynamicResourcesArgs()).defaulted(FeatureGates())
        assert args.filter_timeout is not None
        assert args.binding_timeout is not None
        self._rules = rules_of(handle.feature_enabled, handle.release)
        set_rules(handle.state, self._rules)
        self._objects = handle.state.objects
        self._for_groups = for_groups
        self._pod_groups = handle.feature_enabled("GenericWorkload")
        self._placements = handle.feature_enabled("TopologyAwareWorkloadScheduling")
        self._budgets = Budgets(args.filter_timeout.seconds)
        self._binding_timeout = args.binding_timeout.seconds
        self._holds = Holds(handle)
        client = ClaimClient(handle)
        self._binder = PreBinder(handle, client, self._binding_timeout)
        self._cleanup = Cleanup(handle, client, self._holds)
        if handle.recorders:  # All profiles share the indexes, so one reporter serves them all.
            devices_of(handle.state).usage.on_stored = DuplicateReporter(handle, client).check

    def pre_enqueue(self, pod: PodInfo) -> Status | None:
        """Gate a pod until all its claims exist. If claims cannot be read, let PreFilter put that in its condition."""
        if not pod.shape.pod.spec.resource_claims or kinds.unavailable(self._objects):
            return None
        try:
            claims_of(pod, self._objects)
        except ClaimError as exc:
            return unresolvable(str(exc))
        return None

    def pre_filter(self, cycle: Cycle) -> Status | None:
        """Collect the pod's claims, or skip a pod that needs no device."""
        cycle.data[NAME] = None
        try:
            evaluation = self._evaluate(cycle)
        except ClaimError as exc:
            self._note_rejection(cycle)
            return unresolvable(str(exc))
        if evaluation is None:
            return SKIP
        cycle.data[NAME] = Attempt(evaluation)
        return None

    def pre_filter_is_constant(self, cycle: Cycle) -> bool:
        """Return True if the pod can never need a device."""
        return not _may_need_devices(cycle.shape)

    def filter(self, cycle: Cycle, nodes: NodeView) -> Codes | None:
        """Return a `Verdict` for each node."""
        if NAME not in cycle.data:
            return np.ones(len(nodes), np.uint8)
        attempt: Attempt | None = cycle.data[NAME]
        if attempt is None:
            return None
        self._note_rejection(cycle)  # Reserve undoes this.
        return attempt.evaluation.filter(nodes.indices).astype(np.uint8)

    def status(self, cycle: Cycle, code: int) -> Status:
        """Return the status for a `Verdict`."""
        attempt: Attempt | None = cycle.data.get(NAME)
        return error(_NOT_PREPARED) if attempt is None else attempt.evaluation.status(code)

    def can_fail(self, cycle: Cycle) -> bool:
        """Return whether some node had an error, or PreFilter did not run."""
        attempt: Attempt | None = cycle.data.get(NAME)
        return NAME not in cycle.data or (attempt is not None and attempt.evaluation.failed)

    def epoch(self, cycle: Cycle) -> Hashable:
        """Return a new value for each attempt that has alternatives to score. All other scores are 0."""
        attempt: Attempt | None = cycle.data.get(NAME)
        return None if attempt is None or attempt.evaluation.scores is None else attempt.epoch

    def epoch_is_constant(self, cycle: Cycle) -> bool:
        """Return True unless the pod has claims."""
        return not cycle.shape.pod.spec.resource_claims

    def post_filter(self, cycle: Cycle) -> PostFilterResult:
        """Give up one allocation that keeps the pod off a node, or the claim that an earlier attempt left."""
        if NAME not in cycle.data:
            return PostFilterResult(error(_NOT_PREPARED))
        attempt: Attempt | None = cycle.data[NAME]
        if attempt is None:
            return PostFilterResult(unschedulable())
        for claim in attempt.evaluation.unusable.values():
            if consumers(claim) <= {cycle.pod.uid}:
                self._cleanup.give_up(claim, [cycle.pod])
                attempt.deallocating.append(claim_key(claim))
                return PostFilterResult(unschedulable("deallocation of ResourceClaim completed"))
        if (leftover := attempt.evaluation.demand.leftover) is not None:
            self._cleanup.give_up(leftover, [cycle.pod])
            attempt.deallocating.append(claim_key(leftover))
            return PostFilterResult(unschedulable("deletion of ResourceClaim completed"))
        return PostFilterResult(unschedulable())

    def deallocating(self, cycle: Cycle) -> list[str]:
        """Return the claims that PostFilter deallocated or deleted, as "namespace/name"."""
        attempt: Attempt | None = cycle.data.get(NAME)
        return [] if attempt is None else attempt.deallocating

    def group_post_filter(self, pods: Sequence[PodInfo]) -> None:
        """Deallocate the claims that are reserved only for these pods, so that a waiting gang holds no device."""
        waiting = {pod.uid: pod for pod in pods if pod.shape.pod.spec.resource_claims}
        names = {(pod.namespace, name) for pod in waiting.values() for name in pod.claim_names.values() if name}
        for claim in filter(None, (self._objects.get(kinds.CLAIMS.key, *name) for name in sorted(names))):
            if (reserved := consumers(claim)) and reserved <= waiting.keys():
                self._cleanup.give_up(claim, [waiting[uid] for uid in reserved])

    def pod_group_post_filter(self, failed: FailedGroup) -> GroupPostFilterResult:
        """Also give up the allocations that keep members off nodes, unless the group is confined to a placement.

        As in kube-scheduler, it is an error if no member reached PreFilter, unless an unsupported field stopped one.
        """
        self.group_post_filter(failed.pods)
        if self._placements and failed.group.spec.scheduling_constraints is not None:
            return GroupPostFilterResult(unschedulable())
        if not any(NAME in cycle.data or cycle.shape.body.unsupported for cycle in failed.cycles):
            raise PluginError(_NOT_PREPARED)
        for cycle in failed.cycles:
            attempt: Attempt | None = cycle.data.get(NAME)
            if attempt is None:
                continue
            for claim in attempt.evaluation.unusable.values():
                if claim.status.allocation is not None and not consumers(claim):
                    self._cleanup.give_up(claim, [cycle.pod])
            if (leftover := attempt.evaluation.demand.leftover) is not None:
                self._cleanup.give_up(leftover, [cycle.pod])
        return GroupPostFilterResult(unschedulable("deallocation and deletion of ResourceClaims completed"))

    def score(self, cycle: Cycle, nodes: NodeView) -> Scores:
        """Score nodes by the `firstAvailable` alternatives that they offer. Raises PluginError without PreFilter."""
        if NAME not in cycle.data:
            raise PluginError(f'running Score plugins: plugin "{NAME}" failed with: {_NOT_PREPARED}')
        attempt: Attempt | None = cycle.data[NAME]
        scores = None if attempt is None else attempt.evaluation.scores
        return np.zeros(len(nodes), np.int64) if scores is None else scores[nodes.indices]

    def score_key(self, cycle: Cycle) -> Hashable:
        """Share one key among all pods without claims."""
        return None if cycle.shape.pod.spec.resource_claims else ()

    def normalize(self, cycle: Cycle, scores: Scores) -> Scores:
        """Scale the highest score to 100."""
        del cycle
        return normalize(scores)

    def normalizer(self, cycle: Cycle) -> Callable[[Scores], Scores]:
        """Return the normalization function, which is the same in every cycle."""
        del cycle
        return normalize

    def reserve(self, cycle: Cycle, node: str) -> Status | None:
        """Choose the devices on the node, and hold them. It searches again, so a device is never chosen twice."""
        attempt: Attempt | None = cycle.data.get(NAME)
        if attempt is None:
            return None if NAME in cycle.data or not _may_need_devices(cycle.shape) else error(_NOT_PREPARED)
        row = cycle.state.nodes.rows[node]
        try:
            evaluation = self._evaluate(cycle)
            new = None if evaluation is None else evaluation.allocate(row)
        except (ClaimError, AllocationError) as exc:
            return error(str(exc))
        if evaluation is None or new is None:
            return error("claim allocation not found for node")
        self._holds.note_placement(cycle.pod.key)
        holds = [(self._holds.join(claim), allocation) for claim, allocation in evaluation.demand.allocated]
        holds += [(self._holds.join(claim, allocation), allocation) for claim, allocation in new]
        for hold, _ in holds:
            hold.pods.add(cycle.pod.uid)
        classes = evaluation.classes_on(row)
        attempt.reservation = Reservation(holds, extended.claim_for(cycle.pod, classes)[1] if classes else ())
        return None

    def planned(self, cycle: Cycle) -> dict[str, AllocationResult]:
        """Return the new allocations after Reserve, by claim name."""
        reservation = _reservation(cycle)
        holds = () if reservation is None else reservation.holds
        return {hold.claim.metadata.name: hold.allocation for hold, _ in holds if hold.allocation is not None}

    def unreserve(self, cycle: Cycle, node: str) -> None:
        """Drop the holds, after undoing whatever PreBind wrote."""
        del node
        reservation = _reservation(cycle)
        if reservation is None:
            return
        cycle.data[NAME].reservation = None
        for hold, allocation in reservation.holds:
            if not reservation.started:
                self._holds.leave(hold)
            elif not reservation.finished:
                self._cleanup.after_failure(hold, cycle.pod, keep_reservation=self._is_member(cycle.pod))
            elif (lost := self._binder.conflict(hold, allocation) is not None) or not self._is_member(cycle.pod):
                again = self._holds.join(hold.claim)
                again.conflicted |= lost
                self._cleanup.after_failure(again, cycle.pod, keep_reservation=False)

    def pre_bind_pre_flight(self, cycle: Cycle, node: str) -> Status | None:
        """Skip PreBind unless the pod has claims on this node."""
        del node
        reservation = _reservation(cycle)
        return SKIP if reservation is None or not reservation.holds else None

    async def pre_bind(self, cycle: Cycle, node: str) -> Status | None:
        """Write the allocations and reservations, and wait for the devices' binding conditions."""
        reservation = _reservation(cycle)
        if reservation is None:
            return None
        reservation.started = True
        try:
            await self._binder.write(cycle.pod, reservation)
            claims = [hold.claim for hold, _ in reservation.holds]
            await self._binder.wait_for_devices(cycle.pod, cycle.profile_name, node, claims)
        except ClaimError as exc:
            return error(str(exc))
        if _reservation(cycle) is reservation:  # Otherwise Unreserve has taken over the holds.
            reservation.finished = True
            for hold, _ in reservation.holds:
                self._holds.leave(hold)
        return None

    def events_to_register(self) -> Sequence[EventHint]:
        """Register for new nodes, classes and slices, for changed claims and for removed taint rules."""
        return DeviceHints(self._objects, self._rules).events()

    def _evaluate(self, cycle: Cycle) -> Evaluation | None:
        demand = demand_of(cycle.pod, cycle.state.objects, share_holds=self._is_member(cycle.pod))
        if demand is None:
            return None
        check_allocated(demand, devices_of(cycle.state))
        return Evaluation(cycle.pod, demand, cycle.state, self._budgets, self._binding_timeout)

    def _is_member(self, pod: PodInfo) -> bool:
        return self._for_groups or (self._pod_groups and bool(pod.group))

    def _note_rejection(self, cycle: Cycle) -> None:
        if not self._is_member(cycle.pod):  # Groups are retried without events.
            self._holds.note_rejection(cycle.pod.key)


def refusal(shape: PodShape, objects: ObjectStore) -> Status | None:
    """Return the rejection for a pod that needs devices while their kinds cannot be read, or None."""
    problem = kinds.unavailable(objects)
    return unresolvable(problem) if problem and needs_devices(shape, objects) else None


def _may_need_devices(shape: PodShape) -> bool:
    return bool(shape.pod.spec.resource_claims or device_resources(shape))


def _reservation(cycle: Cycle) -> Reservation | None:
    attempt: Attempt | None = cycle.data.get(NAME)
    return None if attempt is None else attempt.reservation


def make(args: DynamicResourcesArgs | None, handle: Handle) -> DynamicResources:
    """Create the plugin."""
    return DynamicResources(args, handle)
