"""Searches for the nodes of a group's pending members (pkg/scheduler/schedule_one_podgroup.go).

Every search runs in a `Workspace`, so it leaves the cluster state as it was.
"""

from __future__ import annotations

import random
import time
from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.concurrency.suspension import checkpoint
from scheduler.cycle import outcome
from scheduler.cycle.group.transaction import Workspace
from scheduler.cycle.group.verify import filter_node
from scheduler.cycle.journal import Attempted
from scheduler.framework.cycle import Cycle
from scheduler.framework.group_points import Assignment, Placement, Proposal
from scheduler.framework.pod_groups import PodGroups
from scheduler.framework.status import Code, PluginError, Status, error, unschedulable
from scheduler.gangs.reprieve_check import ReprieveCheck
from scheduler.metrics.pod_groups import group_metrics

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.api.pod_groups import PodGroup
    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.algorithm import Decision
    from scheduler.cycle.group.transaction import Transaction
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.framework.runtime.profile import Profile
    from scheduler.gangs.time_limits import Deadline
    from scheduler.queue.entry import QueuedPod

UNSCHEDULABLE: Final = "pod group is unschedulable"
_EVERYWHERE: Final = Placement("", None)
_UNINTERRUPTED: Final = 16
"""Members that are placed between two checkpoints. A gang is filtered again if its search was suspended."""


class Tried(msgspec.Struct, frozen=True):
    """One member's result: a node or a failure. `seconds` is the time that it took."""

    cycle: Cycle
    node: str
    failure: outcome.Failure | None
    seconds: float


class Result(msgspec.Struct, frozen=True):
    """The rejection or error of a group, or None, and the results of its first members. The rest were not tried."""

    status: Status | None
    tried: Sequence[Tried] = ()

    @property
    def assignments(self) -> list[Assignment]:
        """The members that found a node."""
        return [Assignment(each.cycle, each.node) for each in self.tried if each.failure is None]


class GroupSearch:
    """The searches of one attempt, and the `FailedGroup` for its PostFilter plugins.

    With `placements` (feature gate TopologyAwareWorkloadScheduling), the group is tried in each generated placement.
    `run` and `search_again` raise OutOfTimeError at the `deadline`.
    """

    def __init__(
        self,
        scheduler: Scheduler,
        profile: Profile,
        group: PodGroup,
        entries: Sequence[QueuedPod],
        *,
        placements: bool,
        deadline: Deadline | None = None,
    ) -> None:
        self._deadline = deadline
        self._scheduler = scheduler
        assert scheduler.handle is not None
        self._random = scheduler.handle.random
        self._algorithm = scheduler.algorithm
        self._profile = profile
        self._entries = entries
        self._placements = placements
        self._scheduled = len(PodGroups(scheduler.state).scheduled(group.key))
        self.group = group
        self.pods = [entry.pod for entry in entries]
        self.nominated = {pod.uid: scheduler.state.nominations.node_of(pod.uid) for pod in self.pods}
        self.cycles: Sequence[Cycle] = ()

    def run(self) -> Result:
        """Search, and record each member's decision. This ends the members' nominations, so none blocks a peer."""
        for uid in self.nominated:
            self._scheduler.state.nominations.remove(uid)
        result = self._search(record=True)
        self.cycles = [each.cycle for each in result.tried]
        return result

    def search_again(self) -> tuple[Status | None, Sequence[Assignment]]:
        """Search without recording."""
        result = self._search(record=False)
        return result.status, result.assignments

    def fits(self, assignments: Sequence[Assignment]) -> bool:
        """Return whether each member in turn passes the filters on its node."""
        return self._fits(self._profile, assignments)

    def reprieve_check(self, assignments: Sequence[Assignment]) -> ReprieveCheck:
        """For assignments that fit now, return a cheaper `fits` that takes the pods that were just put back."""
        return ReprieveCheck(self._profile, assignments, self._fits)

    def _fits(self, profile: Profile, assignments: Sequence[Assignment]) -> bool:
        with self._workspace(profile) as workspace:
            transaction = workspace.begin()
            for old, node in assignments:
                self._scheduler.lock.renew()
                checkpoint()
                cycle = Cycle(old.pod, old.state, old.profile_name)
                if filter_node(profile, cycle, node) or transaction.allocate(cycle, node) is not None:
                    return False
        return True

    def _search(self, *, record: bool) -> Result:
        try:
            result = (
                self._in_best_placement(record=record) if self._placements else self._in(_EVERYWHERE, record=record)
            )
        except PluginError as exc:
            return Result(error(str(exc)))
        if result.status is None and all(each.failure is not None for each in result.tried):
            return Result(unschedulable(UNSCHEDULABLE), result.tried)
        return result

    def _in_best_placement(self, *, record: bool) -> Result:
        profile, metrics = self._profile, group_metrics(self._scheduler.metrics)
        placements = self._generate()
        if not placements:
            return Result(unschedulable("no feasible placements found"))
        metrics.generated_placements.labels(profile.name).inc(len(placements))
        # Decisions can only be recorded as they are made, so the chosen placement is repeated with the same ties.
        repeat = record and len(placements) > 1
        seed = self._random.getrandbits(64)
        results: list[Result] = []
        for placement in placements:
            start = time.perf_counter()
            result = self._in(placement, record=record and not repeat, seed=seed)
            if result.status is not None and result.status.code is Code.ERROR:
                return self._in(placement, record=True, seed=seed) if repeat else result
            results.append(result if not results or result.status is None else Result(result.status))
            label = "feasible" if result.status is None else "infeasible"
            metrics.placement_evaluations.labels(label, profile.name).inc()
            metrics.placement_duration.labels(label, profile.name).observe(time.perf_counter() - start)
            if len(placements) > 1:
                checkpoint()
            if self._is_late() and any(each.status is None for each in results):
                break  # A placement that fits is better than none, and repeating it takes time too.
        chosen = self._choose(placements, results)
        result = self._in(placements[chosen], record=True, seed=seed) if repeat else results[chosen]
        if result.status is None or result.status.code is Code.ERROR:
            return result
        summary = f"0/{len(placements)} placements are available, first placement status: {result.status.reasons[0]}"
        return Result(unschedulable(UNSCHEDULABLE, summary), result.tried)

    def _is_late(self) -> bool:
        return self._deadline is not None and self._deadline.passed(0.5)

    def _generate(self) -> Sequence[Placement]:
        generators = self._profile.placement_generate
        return generators[0].generate_placements(self.group) if generators else [_EVERYWHERE]

    def _choose(self, placements: Sequence[Placement], results: Sequence[Result]) -> int:
        """Return the index of the nominated or else a best feasible placement, or 0 if none is feasible."""
        feasible = [index for index, result in enumerate(results) if result.status is None]
        if len(feasible) < 2:
            return feasible[0] if feasible else 0
        nominated = self._nominated(placements)
        if nominated in feasible and results[nominated].assignments:
            return nominated
        proposals = [Proposal(placements[index], results[index].assignments) for index in feasible]
        totals = dict.fromkeys(feasible, 0)
        for plugin, weight in self._profile.placement_score:
            for index, score in zip(feasible, plugin.score_placements(self.group, proposals), strict=True):
                totals[index] += weight * score
        best = max(totals.values())
        return self._random.choice([index for index, total in totals.items() if total == best])

    def _nominated(self, placements: Sequence[Placement]) -> int:
        """Return the index of the only placement with all the members' nominated nodes, which 1.38 prefers, or -1."""
        state = self._scheduler.state
        names = {entry.pod.nominated_node_name for entry in self._entries} - {""}
        if state.release < (1, 38) or not names or any(name not in state.nodes for name in names):
            return -1
        rows = [state.nodes.rows[name] for name in names]
        found = [index for index, one in enumerate(placements) if one.nodes is None or one.nodes[rows].all()]
        return found[0] if len(found) == 1 else -1

    def _in(self, placement: Placement, *, record: bool, seed: int | None = None) -> Result:
        """Place the members in order, until all were tried or the group cannot succeed."""
        scheduled, remaining = self._scheduled, len(self._entries)
        if (status := self._infeasible(scheduled, remaining)) is not None:
            return Result(unschedulable(UNSCHEDULABLE, *status.reasons))
        ties = self._random if seed is None else random.Random(seed)
        if seed is not None and placement.nodes is not None:
            self._algorithm.next_start = seed % len(placement.nodes)
        tried: list[Tried] = []
        with self._workspace(self._profile) as workspace:
            transaction = workspace.begin()
            for entry in self._entries:
                self._scheduler.lock.renew()
                if self._deadline is not None:
                    self._deadline.check()
                tried.append(self._place(entry, placement, transaction, ties, record=record))
                failure = tried[-1].failure
                if failure is not None and not failure.rejected:
                    return Result(error(f"failed to schedule other pod from a pod group: {failure.message}"), tried)
                remaining -= 1
                scheduled += failure is None
                if failure is not None and (status := self._infeasible(scheduled, remaining)) is not None:
                    break
                if not len(tried) % _UNINTERRUPTED:
                    checkpoint()
        return Result(status, tried)

    def _place(
        self, entry: QueuedPod, placement: Placement, transaction: Transaction, ties: random.Random, *, record: bool
    ) -> Tried:
        scheduler, profile, start = self._scheduler, self._profile, time.perf_counter()
        cycle, decision, failure = self._decide(entry.pod, placement)
        node = ""
        if failure is None:
            assert decision is not None
            node = scheduler.state.nodes.name(int(decision.leaders[ties.randrange(len(decision.leaders))]))
            if (rejection := transaction.allocate(cycle, node)) is not None:
                failure = outcome.of_status(rejection)
        seconds = time.perf_counter() - start
        if record:
            scheduler.record(Attempted(profile, cycle, entry, decision, failure, node, seconds))
        cycle.rejections = None  # break a reference cycle, which would keep large arrays until garbage collection
        return Tried(cycle, node, failure, seconds)

    def _decide(self, pod: PodInfo, placement: Placement) -> tuple[Cycle, Decision | None, outcome.Failure | None]:
        cycle = self._scheduler.new_cycle(self._profile, pod)
        cycle.within = placement.nodes
        return cycle, *self._scheduler.decide(self._profile, cycle, post_filter=False)

    def _infeasible(self, scheduled: int, remaining: int) -> Status | None:
        for plugin in self._profile.placement_feasible:
            if (status := plugin.placement_feasible(self.group, scheduled, remaining)) is not None:
                return status
        return None

    def _workspace(self, profile: Profile) -> Workspace:
        return Workspace(self._scheduler.state, profile, hide_nominations=False)
