"""DefaultPreemption with pod groups, as preemptors and as victims.

Source: pkg/scheduler/framework/preemption/podgrouppreemption.go and plugins/defaultpreemption/default_preemption.go.
"""

from __future__ import annotations

import time
from functools import partial
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.pod_groups import POD_GROUPS
from scheduler.concurrency.suspension import checkpoint
from scheduler.framework.group_points import GroupPostFilterResult, PodGroupPostFilterPlugin
from scheduler.framework.interface import Eviction
from scheduler.framework.pod_groups import PodGroups
from scheduler.framework.runtime.filtering import competing_nominations, try_row
from scheduler.framework.status import Code, PluginError, Status, error, unresolvable, unschedulable
from scheduler.gangs.agreement import never_preempts
from scheduler.gangs.time_limits import LAST_SLICE, Deadline, OutOfTimeError, Progress, UnfinishedChoices
from scheduler.gangs.victims import reprieve, units_below, without
from scheduler.metrics.pod_groups import group_metrics
from scheduler.plugins.defaultpreemption import messages
from scheduler.plugins.defaultpreemption.backoff import BACKING_OFF
from scheduler.plugins.defaultpreemption.candidates import DryRun, candidates_wanted
from scheduler.plugins.defaultpreemption.eligibility import NEVER
from scheduler.plugins.defaultpreemption.executor import Executor
from scheduler.plugins.defaultpreemption.outcomes import Tried
from scheduler.plugins.defaultpreemption.plugin import DefaultPreemption
from scheduler.plugins.defaultpreemption.preview import PreemptionPreview
from scheduler.plugins.defaultpreemption.victims import NO_VICTIMS, no_victim_needed

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence

    from scheduler.api.meta import ObjectReference
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.cache.what_if import WhatIf
    from scheduler.config.args.default_preemption import DefaultPreemptionArgs
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.diagnosis import Rejections
    from scheduler.framework.group_points import Assignment, FailedGroup
    from scheduler.framework.handle import Handle
    from scheduler.framework.interface import Plugin
    from scheduler.gangs.victims import Unit, Victims
    from scheduler.plugins.defaultpreemption.candidates import Rows

    _Choice = tuple[Sequence[Assignment], Victims] | Progress | Status

_TYPE: Final = "podgroup"
_NOT_ALONE: Final = "a member does not preempt on its own; see the condition of its PodGroup."
_SLOW: Final = 0.25
"""Seconds from which a fruitless search is not repeated in every attempt. A simulation's clock never gets there."""
_PAUSE: Final = 4.0
"""Slow fruitless searches together take at most one part in this many of the scheduler's time."""
_HELD: Final = unresolvable("waiting for the preemption for this pod group to be finished")
_UNFINISHED: Final = unschedulable("the choice of victims continues in the next attempt, so that other pods go first")


def _assigned_pods(state: ClusterState) -> Iterator[PodInfo]:
    for row in state.nodes.order.rows().tolist():
        checkpoint()
        yield from state.pods.on_node(state.nodes.name(row))


class _GroupExecutor(Executor):
    preemptor_type = _TYPE

    def related(self, preemptor: PodInfo) -> ObjectReference:
        """Return the PodGroup, for the victims' events."""
        return POD_GROUPS.reference(preemptor.namespace, preemptor.group, preemptor.uid)

    def observe(self, eviction: Eviction) -> None:
        """Record the number of victims."""
        group_metrics(self._handle.metrics).preemption_victims.labels().observe(len(eviction.victims))


class _UnitDryRun(DryRun):
    """A single pod's dry run, in which members of groups are victims in units."""

    keep_alive: Callable[[], None]

    def _outcomes(self, rows: Rows) -> Tried:
        state = self._cycle.state
        if not any(pod.group for row in rows.tolist() for pod in state.pods.on_node(state.nodes.name(row))):
            return super()._outcomes(rows)
        return Tried.of([self._select(row) for row in rows.tolist()])

    def _select(self, row: int) -> Eviction | Status:
        cycle, state = self._cycle, self._cycle.state
        node = state.nodes.name(row)
        units = units_below(cycle.pod.priority, state.pods.on_node(node), state, self._now)
        if not units:
            return NO_VICTIMS
        if self._filters.columns_only:
            units = [unit._replace(node=node) for unit in units]
        with without(state, units, self.keep_alive) as trial:
            verdict = partial(self._filters.verdict, row)
            rejection = partial(try_row, cycle, trial, competing_nominations(cycle, node), row, verdict)
            if (status := rejection()) is not None:
                return status
            victims = reprieve(units, self._budgets, trial, lambda _unit: rejection() is None)
        if not victims.pods:
            return no_victim_needed(node, state.release)
        return Eviction(node, victims.pods, victims.violations)


class GroupPreemption(DefaultPreemption, PodGroupPostFilterPlugin):
    """Makes room for a whole group anywhere in the cluster, and evicts groups according to their disruption mode."""

    watches = (*DefaultPreemption.watches, POD_GROUPS)

    def __init__(self, args: DefaultPreemptionArgs, handle: Handle) -> None:
        super().__init__(args, handle)
        self._state = handle.state
        self._clock, self._keep_alive = handle.clock, handle.keep_alive
        self._fruitless: dict[tuple[str, int, int], tuple[float, Status]] = {}
        """By UID, minCount and number of pending members: until when a slow search's rejection stands."""
        self._unfinished = UnfinishedChoices(handle.clock)
        self._groups = PodGroups(handle.state)
        self._group_metrics = group_metrics(handle.metrics)
        self._group_executor = _GroupExecutor(handle, asynchronous=self._asynchronous)

    def take_over(self, former: Plugin) -> None:
        """Keep the groups' evictions in flight too."""
        super().take_over(former)
        if isinstance(former, GroupPreemption):
            self._group_executor = former._group_executor

    def pre_enqueue(self, pod: PodInfo) -> Status | None:
        """Gate a preemptor, or a member of one, until its victims are deleted."""
        if not pod.group:
            return super().pre_enqueue(pod)
        group = self._groups.last_known(pod.group_key)
        return _HELD if group is not None and self._group_executor.holds(group.metadata.uid) else None

    def preview(self, cycle: Cycle, rejections: Rejections) -> PreemptionPreview:
        """Predict the preemption for a pod that has no group."""
        if cycle.pod.group:
            return PreemptionPreview(message=messages.prefixed(_NOT_ALONE), ineligible=_NOT_ALONE)
        return super().preview(cycle, rejections)

    def _dry_run(self, cycle: Cycle, rejections: Rejections, rows: Rows, now: float) -> DryRun:
        kind = _UnitDryRun if len(cycle.state.members) else DryRun
        dry_run = kind(cycle, rejections, self._budgets.current(), now, self._orders)
        if isinstance(dry_run, _UnitDryRun):
            dry_run.keep_alive = self._keep_alive
        dry_run.run(rows, candidates_wanted(self._args, len(rows)))
        return dry_run

    def pod_group_post_filter(self, failed: FailedGroup) -> GroupPostFilterResult:
        """Start evictions and return Success with the members' nodes, or return why preemption does not help."""
        try:
            result = self._preempt_for(failed)
        except PluginError as exc:
            result = GroupPostFilterResult(error(str(exc)))
        code, message = result.status.code, f"pod group preemption: {result.status.message}"
        self._group_metrics.preemption_attempts.labels(str(code)).inc()
        if code is Code.ERROR:
            raise PluginError(message)
        return result._replace(status=Status(code, (message,)))

    def preview_group(self, failed: FailedGroup) -> tuple[Sequence[Assignment], Sequence[PodInfo]] | None:
        """Return the members' nodes and the victims if preemption would make room, without side effects.

        Raises PluginError if that takes too long.
        """
        if never_preempts(failed.group, failed.pods):
            return None
        found = self._select(failed, None, LAST_SLICE)
        if isinstance(found, Progress):
            raise PluginError(f"choosing the victims takes more than {LAST_SLICE:g}s, so they are not predicted")
        return None if isinstance(found, Status) else (found[0], found[1].pods)

    def _preempt_for(self, failed: FailedGroup) -> GroupPostFilterResult:
        group, nominated = failed.group, failed.nominated
        if never_preempts(failed.group, failed.pods):
            return GroupPostFilterResult(unschedulable(NEVER))
        residents = (pod for node in set(nominated.values()) for pod in self._state.pods.on_node(node))
        leaving = [pod for pod in residents if pod.terminating and pod.preempted]
        if units_below(group.priority, leaving, self._state, 0.0):
            return GroupPostFilterResult(Status(Code.SUCCESS, ("ongoing preemption on nominated nodes",)), nominated)
        failures, uid = self._group_executor.failures, group.metadata.uid
        if paused := failures.why_paused(uid):
            return GroupPostFilterResult(unschedulable(paused), nominated if failures.keeps_nomination(uid) else {})
        found = self._select_if_due(failed)
        return GroupPostFilterResult(found) if isinstance(found, Status) else self._evict(failed, *found)

    def _select_if_due(self, failed: FailedGroup) -> tuple[Sequence[Assignment], Victims] | Status:
        """Limit the searches of groups that keep failing in a large cluster, which would starve all other pods."""
        key, now = (failed.group.metadata.uid, failed.group.min_count, len(failed.pods)), self._clock()
        self._fruitless = {known: entry for known, entry in self._fruitless.items() if entry[0] > now}
        if key in self._fruitless:
            return self._fruitless[key][1]
        start = time.perf_counter()
        known, allowed = self._unfinished.take(key[0])
        found = self._select(failed, known, allowed)
        if isinstance(found, Progress):
            self._unfinished.keep(key[0], found, allowed)
            return _UNFINISHED
        seconds = time.perf_counter() - start
        code = found.code if isinstance(found, Status) else Code.SUCCESS
        self._group_metrics.evaluation_duration.labels(_TYPE, str(code)).observe(seconds)
        if isinstance(found, Status) and found.rejected and self._clock() - now >= _SLOW:
            self._fruitless[key] = self._clock() + _PAUSE * seconds * (len(self._fruitless) + 1), found
        return found

    def _select(self, failed: FailedGroup, known: Progress | None, seconds: float) -> _Choice:
        """Select victims of lower priority, if possible without those whose eviction was refused.

        It continues from `known` if that still holds, and returns its progress if `seconds` are not enough.
        """
        state = self._state
        units = units_below(failed.group.priority, _assigned_pods(state), state, time.time())
        if not units:
            return unresolvable("No preemption victims found for incoming preemptor")
        needed = self._groups.minimum(failed.group) - len(self._groups.scheduled(failed.group.key))
        if known is not None and known.is_for(failed.pods) and len(known.assignments) >= needed:
            allowed = [unit for unit in units if unit.key not in known.spared]
            with without(state, (unit for unit in allowed if not known.stays.get(unit.key)), self._keep_alive) as trial:
                if failed.fits(known.assignments):
                    return self._reprieve(failed, allowed, trial, known, seconds)
        refused = {unit.key for unit in units if any(map(self._group_executor.failures.refused_at, unit.pods))}
        if 0 < len(refused) < len(units):
            found = self._select_among(failed, units, refused, seconds)
            if not isinstance(found, Status):
                return found
        return self._select_among(failed, units, set(), seconds)

    def _select_among(self, failed: FailedGroup, units: list[Unit], spared: set[str], seconds: float) -> _Choice:
        """Place the group without any unit but the spared ones, then keep those that this placement has room for."""
        allowed = [unit for unit in units if unit.key not in spared]
        with without(self._state, allowed, self._keep_alive) as trial:
            status, assignments = failed.search_again()
            if status is not None:
                return status
            return self._reprieve(failed, allowed, trial, Progress(failed.pods, assignments, spared), seconds)

    def _reprieve(
        self, failed: FailedGroup, units: list[Unit], trial: WhatIf, progress: Progress, seconds: float
    ) -> _Choice:
        check, checked_before = failed.reprieve_check(progress.assignments), len(progress.stays)
        deadline = Deadline(self._clock, seconds)

        def fits(unit: Unit) -> bool:
            self._keep_alive()
            if len(progress.stays) > checked_before:
                deadline.check()
            return check(unit.pods)

        try:
            return progress.assignments, reprieve(units, self._budgets.current(), trial, fits, progress.stays)
        except OutOfTimeError:
            return progress

    def _evict(self, failed: FailedGroup, assignments: Sequence[Assignment], victims: Victims) -> GroupPostFilterResult:
        first = failed.pods[0]
        if self._backoff.applies_to(first):
            self._backoff.pause(first)
            return GroupPostFilterResult(unschedulable(BACKING_OFF))
        nodes = {node for _, node in assignments}
        if watched := next((pod.node_name for pod in victims.pods if pod.node_name in nodes), ""):
            self._backoff.record(first, Eviction(watched, victims.pods))
        # A member with the group's UID stands for the group: evictions name that UID, and activate the member.
        preemptor = replace(first, uid=failed.group.metadata.uid)
        self._group_executor.start(preemptor, Eviction("cluster", victims.pods, victims.violations))
        if victims.disruptions:
            self._group_metrics.disruptions.labels(_TYPE).observe(victims.disruptions)
        if victims.violations:
            self._group_metrics.budget_violations.labels(_TYPE).inc(victims.violations)
        status = Status(Code.SUCCESS, (f"found a placement for podgroup, preempting {len(victims.pods)} victims",))
        return GroupPostFilterResult(status, {cycle.pod.uid: node for cycle, node in assignments}, victims.pods)
