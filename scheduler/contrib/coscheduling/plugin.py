"""The extension points of Coscheduling (scheduler-plugins, pkg/coscheduling)."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Final

from scheduler import sdk
from scheduler.contrib.coscheduling.args import CoschedulingArgs
from scheduler.contrib.coscheduling.gangs import Gang, Gangs, group_of
from scheduler.contrib.coscheduling.pod_group import LABEL, POD_GROUPS, GroupKey, PodGroup
from scheduler.contrib.coscheduling.prospects import Prospects
from scheduler.contrib.coscheduling.resources import gap_message, resource_gap
from scheduler.sdk.groups import PermitGangs, Quorum, join_gang, keep_node, set_timer
from scheduler.sdk.preemption import PreemptionGuard, guard_preemption

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.sdk import Cycle, PodInfo, Status

_DEFAULT_WAIT: Final = 60
_DEFAULT_CHECK_LIFETIME: Final = 3
"""Seconds for which a check of minResources holds if permitWaitingTimeSeconds is 0."""
_TIMER_SLACK: Final = 0.1


class Coscheduling(
    sdk.QueueSortPlugin,
    sdk.PreFilterPlugin,
    sdk.PostFilterPlugin,
    sdk.ReservePlugin,
    sdk.PermitPlugin,
    sdk.EnqueueExtensions,
    sdk.FilterExplainer,
    PreemptionGuard,
    PermitGangs,
):
    """Makes each member wait at Permit until minMember of them have a node."""

    name = "Coscheduling"
    api_group = POD_GROUPS.resource.group
    group_kind = POD_GROUPS
    watches = (POD_GROUPS,)
    writes = (POD_GROUPS.allow("patch", subresource="status"),)  # by the operator
    sees_labels = False  # No result is cached.
    by_first_attempt = True

    def __init__(self, args: CoschedulingArgs | None, handle: sdk.Handle) -> None:
        self._args = args or CoschedulingArgs()
        self._handle = handle
        self._groups = handle.watched(POD_GROUPS)
        self._gangs: Gangs = handle.shared.get(self.name) or Gangs(handle)
        handle.shared[self.name] = self._gangs
        self._prospects = Prospects(handle)
        self._groups.subscribe(self._on_group)

    def sort_key(self, pod: PodInfo, enqueued: float) -> tuple[int, bool, float, float, str]:
        """Order by priority, then partly bound groups first, then by the time of the group or pod, then by name."""
        key = group_of(pod)
        rank = None if key is None else self._gangs.rank(key)
        if rank is not None:
            return -pod.priority, *rank, 0.0, pod.key
        return -pod.priority, True, self._gangs.time_of(pod, enqueued), enqueued, pod.key

    def pre_filter(self, cycle: Cycle) -> Status | None:
        """Reject a member whose group is backing off, or lacks pods or free resources."""
        pod = cycle.pod
        if (found := self._find(pod)) is None:
            return None
        key, group, gang = found
        guard_preemption(cycle, self)
        now = self._handle.clock()
        if now < gang.backoff_until:
            return sdk.unresolvable(f"podGroup {'/'.join(key)} failed recently")
        quorum = gang.quorum(group.spec.min_member, pod.uid)
        count = len(gang.members) + (pod.uid not in gang.members)  # An explained pod need not exist.
        if count < quorum:
            return sdk.unresolvable(
                f"pre-filter pod {pod.name} cannot find enough sibling pods, "
                f"current pods number: {count}, minMember of group: {group.spec.min_member}"
            )
        if count - len(gang.gated) + (pod.uid in gang.gated) < quorum:
            return sdk.unresolvable(f"pre-filter pod {pod.name} cannot proceed due to gated pods in the same PodGroup")
        if group.spec.min_resources is None or now < gang.resources_checked_until:
            return None
        if gap := resource_gap(cycle.state, group, gang.members):
            return sdk.unresolvable(gap_message(gap))
        if cycle.recorder is not None:  # Explanations also get here, with hypothetical nodes.
            gang.resources_checked_until = now + (self._args.permit_waiting_time_seconds or _DEFAULT_CHECK_LIFETIME)
        return None

    def why_not_preempt(self, cycle: Cycle) -> str:
        """Keep a member from evicting pods if its group would lack its quorum anyway."""
        if (found := self._find(cycle.pod)) is None:
            return ""
        key, group, gang = found
        quorum = gang.quorum(group.spec.min_member, cycle.pod.uid)
        return "" if self._assigned(gang) + 1 >= quorum else self._prospects.why_hopeless(cycle, key, gang, quorum)

    def post_filter(self, cycle: Cycle) -> sdk.PostFilterResult:
        """Release the nodes that the group holds, unless it has its quorum or nearly so."""
        pod = cycle.pod
        if (found := self._find(pod)) is None:
            return sdk.PostFilterResult(sdk.unschedulable("can not find pod group"))
        key, group, gang = found
        quorum = gang.quorum(group.spec.min_member, pod.uid)
        assigned = self._assigned(gang)
        if assigned > len(gang.placed):
            gang.last_misfit = pod.name, assigned
        if not self.gives_up(group, quorum - assigned):
            return sdk.PostFilterResult(sdk.unschedulable())
        self._fail(key, "optimistic rejection in PostFilter")
        seconds, now = self._args.pod_group_backoff_seconds, self._handle.clock()
        if seconds and len(gang.members) >= quorum and now >= gang.backoff_until:
            gang.backoff_until = now + seconds
            self._handle.spawn(set_timer(seconds, partial(self._end_backoff, gang)))
        message = f"PodGroup {'/'.join(key)} gets rejected due to Pod {pod.name} is unschedulable even after PostFilter"
        return sdk.PostFilterResult(sdk.unschedulable(message))

    def reserve(self, cycle: Cycle, node: str) -> None:
        """Do nothing: a member counts from Permit on."""

    def unreserve(self, cycle: Cycle, node: str) -> None:
        """Reject the waiting members. If others are already being bound, keep the node for this one's retry."""
        del node
        uid = cycle.pod.uid
        if (key := group_of(cycle.pod)) is None:
            return
        gang = self._gangs[key]
        was_placed = uid in gang.placed
        if was_placed and gang.members[uid].node:
            return  # The bind took effect although it was reported as failed.
        gang.placed.discard(uid)
        gang.waiting.discard(uid)
        self._fail(key, "rejection in Unreserve")
        if was_placed:
            self._gangs.reorder(key)
            if (rank := self._gangs.rank(key)) is not None and not rank[0]:
                keep_node(cycle)
        elif not gang.waiting:
            self._wake_rivals(key)

    def permit(self, cycle: Cycle, node: str) -> tuple[Status | None, float]:
        """Allow the group once this member completes its quorum. Otherwise wait."""
        del node
        pod = cycle.pod
        if (found := self._find(pod)) is None:
            return None if group_of(pod) is None else sdk.unschedulable("PodGroup not found"), 0.0
        key, group, gang = found
        join_gang(cycle, key)
        gang.placed.discard(pod.uid)  # left from an earlier attempt if the profile does not enable Reserve
        others = gang.quorum(group.spec.min_member, pod.uid) - 1
        # The first test only saves checking each waiting member for each new one.
        if len(gang.placed) + len(gang.waiting) >= others and self._assigned(gang) >= others:
            self._allow(key, pod.uid)
            return None, 0.0
        is_first = not any(map(self._waiter, gang.waiting))
        gang.waiting.add(pod.uid)
        if is_first:
            self._gangs.reorder(key)
            self._handle.activate(gang.pending())
        default, own = self._args.permit_waiting_time_seconds, group.spec.schedule_timeout_seconds
        return sdk.Status(sdk.Code.WAIT), (default or _DEFAULT_WAIT) if own is None else (own or default)

    def events_to_register(self) -> list[sdk.EventHint]:
        """Retry after a new pod or a changed PodGroup, and check minResources again when resources are freed."""
        action, resource = sdk.ActionType, sdk.EventResource
        return [
            sdk.EventHint(resource.POD, action.ADD),
            sdk.EventHint(POD_GROUPS, action.ADD | action.UPDATE),
            sdk.EventHint(resource.NODE, action.ADD | action.UPDATE_NODE_ALLOCATABLE, self._on_more_room),
            sdk.EventHint(resource.ASSIGNED_POD, action.DELETE, self._on_more_room),
        ]

    def describe_wait(self, pod: PodInfo) -> str:
        """Say how far the pod's group is from its quorum."""
        if (key := group_of(pod)) is None:
            return ""
        name = "/".join(key)
        if (group := self._groups.get(*key)) is None:
            return f"its PodGroup {name} does not exist"
        gang = self._gangs[key]
        quorum, assigned = gang.quorum(group.spec.min_member, pod.uid), self._assigned(gang)
        if assigned + 1 >= quorum:
            return ""
        text = f"PodGroup {name} needs nodes for {quorum} pods at once; pods: {len(gang.members)}"
        text += f", gated: {len(gang.gated)}" if gang.gated else ""
        text += f", with a node: {assigned}"
        if gang.last_misfit is not None:
            text += f"; {gang.last_misfit[0]} found no node while {gang.last_misfit[1]} had one"
        return text

    def facts(self, survey: sdk.Survey, why: object) -> Iterable[str]:
        """Describe the group of a member that fits nowhere."""
        del why
        if text := self.describe_wait(survey.pod):
            yield text
        found = self._find(survey.pod)
        if found is not None and found[1].spec.min_resources is not None:
            for name, amount in resource_gap(survey.state, found[1], found[2].members).items():
                yield f"the cluster is {amount} {name} short of the group's minResources"

    def group_name(self, pod: PodInfo) -> str:
        """Return the value of the pod's label."""
        return pod.shape.labels.get(LABEL, "")

    def missing_members(self, pod: PodInfo) -> int:
        """Return how many members lack a node for the quorum, or 0 if too few of them exist."""
        if (found := self._find(pod)) is None:
            return 1
        _, group, gang = found
        needed = gang.quorum(group.spec.min_member, pod.uid)
        return max(needed - len(gang.placed), 1) if len(gang.members) - len(gang.gated) >= needed else 0

    def is_incomplete(self, pod: PodInfo) -> bool:
        """Return whether the PodGroup is missing, or has too few members without gates."""
        return self._find(pod) is None or not self.missing_members(pod)

    def quorum(self, key: GroupKey, group: PodGroup | None) -> Quorum:
        """Return the state of a gang. Raises PluginError for an invalid quantity in minResources."""
        gang = self._gangs[key]
        if group is None:
            return Quorum(gang.members.keys(), gang.placed, 0, {})
        needed = gang.quorum(group.spec.min_member, next(iter(gang.members.keys() - gang.placed), ""))
        gap = {} if group.spec.min_resources is None else resource_gap(self._handle.state, group, gang.members)
        return Quorum(gang.members.keys(), gang.placed, needed, {name: str(amount) for name, amount in gap.items()})

    def gives_up(self, group: PodGroup, missing: int) -> bool:
        """Return whether more than podGroupRejectPercentage of minMember are missing."""
        return missing > 0 and missing / group.spec.min_member > self._args.pod_group_reject_percentage / 100

    def _find(self, pod: PodInfo) -> tuple[GroupKey, PodGroup, Gang] | None:
        key = group_of(pod)
        group = None if key is None else self._groups.get(*key)
        return None if key is None or group is None else (key, group, self._gangs[key])

    def _waiter(self, uid: str) -> sdk.WaitingPod | None:
        """Return a member that waits and could be bound. A rejected one is unreserved only some attempts later."""
        waiting = self._handle.waiting.get(uid)
        usable = waiting is not None and not waiting.rejected and waiting.pod.node_name in self._handle.state.nodes
        return waiting if usable else None

    def _assigned(self, gang: Gang) -> int:
        return len(self._handle.state.pods.among(gang.placed)) + sum(1 for uid in gang.waiting if self._waiter(uid))

    def _on_group(self, old: PodGroup | None, new: PodGroup | None) -> None:
        """Allow the waiting members if a lower minMember makes them enough."""
        if old is None or new is None or new.spec.min_member >= old.spec.min_member:
            return
        key = new.metadata.namespace, new.metadata.name
        gang = self._gangs[key]
        uid = next(filter(self._waiter, sorted(gang.waiting)), "")
        if uid and self._assigned(gang) >= gang.quorum(new.spec.min_member, uid):
            self._allow(key, uid)

    def _allow(self, key: GroupKey, uid: str) -> None:
        """Let the waiting members pass Permit, together with the member `uid`."""
        gang, rank = self._gangs[key], self._gangs.rank(key)
        for waiting in filter(None, map(self._waiter, sorted(gang.waiting))):
            waiting.allow(self.name)
            gang.waiting.remove(waiting.pod.uid)
            gang.placed.add(waiting.pod.uid)
        self._reject(gang, "its node was deleted")
        if uid in gang.members:
            gang.placed.add(uid)
        gang.failed_at = gang.last_misfit = None
        if self._gangs.rank(key) != rank:
            self._gangs.reorder(key)

    def _reject(self, gang: Gang, message: str) -> bool:
        """Reject the waiting members, and return whether there were any."""
        waiters = filter(None, map(self._handle.waiting.get, gang.waiting))
        return sum(waiting.reject(self.name, message) for waiting in waiters if not waiting.rejected) > 0

    def _fail(self, key: GroupKey, message: str) -> None:
        gang = self._gangs[key]
        is_first = gang.failed_at is None
        self._gangs.mark_failed(key)
        if self._reject(gang, message) or is_first:  # Once per round, not for each member that fails in it.
            self._gangs.reorder(key)

    def _wake_rivals(self, key: GroupKey) -> None:
        """Offer the released nodes to the groups that still hold some, before this group can take them back."""
        rivals = {group_of(waiting.pod) for waiting in self._handle.waiting if not waiting.rejected}
        for rival in sorted(filter(None, rivals - {key})):
            self._handle.activate(self._gangs[rival].pending())

    def _end_backoff(self, gang: Gang) -> None:
        now = self._handle.clock()
        if now + _TIMER_SLACK >= gang.backoff_until:  # not so in a simulation, whose clock stands still
            gang.backoff_until = min(gang.backoff_until, now)
            self._handle.activate(gang.pending())

    def _on_more_room(self, pod: PodInfo, old: object, _new: object) -> sdk.QueueingHint:
        found = self._find(pod)
        if found is None or found[1].spec.min_resources is None:
            return sdk.QueueingHint.SKIP
        counted_as_free = isinstance(old, sdk.PodInfo) and group_of(old) == found[0] and not old.terminating
        return sdk.QueueingHint.SKIP if counted_as_free else sdk.QueueingHint.QUEUE
