"""Decides and places pods of the ordinary profiles tentatively, without a trace in the scheduler."""

from __future__ import annotations

import random
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from scheduler.concurrency.suspension import checkpoint
from scheduler.cycle import outcome
from scheduler.cycle.algorithm import Algorithm
from scheduler.cycle.group_scheduler import PermitGangs
from scheduler.explain.evaluate import dry_decision
from scheduler.explain.preemption import preemption
from scheduler.framework.cycle import Cycle

if TYPE_CHECKING:
    from collections.abc import Hashable

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.algorithm import Decision
    from scheduler.cycle.group.transaction import Transaction
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.framework.explain.survey import Mask
    from scheduler.framework.runtime.profile import Profile


@dataclass
class Trial:
    """The result of placing a gang's pending members in one topology `domain`, or on all nodes if that is None.

    `nodes` and `failures` are by UID. The gang is bound only if it is `complete`, after the `victims` have left.
    """

    domain: str | None = None
    size: int = 0
    example: str = ""
    """The number of nodes in the domain, and one of them."""
    nodes: dict[str, str] = field(default_factory=dict)
    failures: dict[str, str] = field(default_factory=dict)
    victims: list[PodInfo] = field(default_factory=list)
    complete: bool = False


class DryProfiles:
    """Copies of a scheduler's profiles with their own caches.

    They lack the plugins that hold gangs at Permit, whose extension points act on the waiting pods, and the Reserve
    step of out-of-tree plugins, which may call other services.
    """

    def __init__(self, scheduler: Scheduler) -> None:
        self._scheduler = scheduler
        self._copies: dict[Profile, Profile] = {}

    def of(self, pod: PodInfo) -> Profile:
        """Return the copy of the pod's profile, or of the first profile for another scheduler's pod."""
        profiles = self._scheduler.profiles
        live = profiles.get(pod.scheduler_name) or next(iter(profiles.values()))
        if live not in self._copies:
            copy = self._copies[live] = live.aside()
            copy.pre_filter = [one for one in live.pre_filter if not isinstance(one, PermitGangs)]
            copy.post_filter = [one for one in live.post_filter if not isinstance(one, PermitGangs)]
            copy.reserve = [one for one in live.reserve if not (one.out_of_tree or isinstance(one, PermitGangs))]
        return self._copies[live]


class DryRun:
    """Decides with its own algorithm and random source, which `seed` makes repeatable."""

    def __init__(self, scheduler: Scheduler, profiles: DryProfiles, seed: int) -> None:
        self._scheduler = scheduler
        self._state = scheduler.state
        self.profiles = profiles
        self.random = random.Random(seed)
        percentage = scheduler.algorithm.percentage_of_nodes_to_score
        self.algorithm = Algorithm(scheduler.state, percentage_of_nodes_to_score=percentage)
        self.rejections = 0
        """The number of decisions that found no node."""
        self._failed: dict[Hashable, tuple[Cycle, outcome.Failure]] = {}
        self._failed_at: tuple[int, Mask | None] = -1, None

    def decide(self, pod: PodInfo, within: Mask | None = None) -> tuple[Cycle, Decision | None, outcome.Failure | None]:
        """Decide about a pod. A failure is reused for equal pods until the nodes change, and has no decision."""
        checkpoint()
        profile, version = self.profiles.of(pod), self._state.nodes.log.end
        if self._failed_at[0] != version or self._failed_at[1] is not within:
            self._failed, self._failed_at = {}, (version, within)
        key = profile, profile.filtered_as(pod.shape), pod.priority, pod.preemption_policy, len(pod.claim_statuses)
        if key in self._failed:
            return self._failed[key][0], None, self._failed[key][1]
        cycle = Cycle(pod, self._state, profile.name)
        cycle.within = within
        decision, failure = dry_decision(self.algorithm, profile, cycle)
        if failure is not None:
            self.rejections += 1
            self._failed[key] = cycle, failure
        return cycle, decision, failure

    def place(self, pod: PodInfo, transaction: Transaction, trial: Trial) -> bool:
        """Place a pod as its own attempt would, with preemption. Note the result in `trial`; return whether it fit."""
        self._scheduler.lock.renew()
        cycle, decision, failure = self.decide(pod)
        if decision is not None and failure is not None and failure.rejected and (victims := self._victims(cycle)):
            for victim in victims:
                transaction.evict(victim, "preempted")
            trial.victims += victims
            cycle, decision, failure = self.decide(pod)
        if failure is None:
            assert decision is not None
            node = self._state.nodes.name(int(decision.leaders[self.random.randrange(len(decision.leaders))]))
            if (rejection := transaction.allocate(cycle, node)) is None:
                trial.nodes[pod.uid] = node
                return True
            failure = outcome.of_status(rejection)
        trial.failures[pod.uid] = failure.message
        return False

    def _victims(self, cycle: Cycle) -> list[PodInfo]:
        """Return the bound pods that are leaving the pod's nominated node, or else those that it would preempt."""
        state, pod = self._state, cycle.pod
        victims = [one for one in state.pods.on_node(pod.nominated_node_name) if one.terminating]
        if not victims and len(state.nodes):
            before = state.nodes.log.end
            preview = preemption(self.profiles.of(pod), cycle)
            if self._failed_at[0] == before:  # The preview has undone its changes.
                self._failed_at = state.nodes.log.end, self._failed_at[1]
            for best in preview.candidates[:1] if preview is not None and preview.helps else ():
                keys = {victim.pod for victim in best.victims}
                victims = [one for one in state.pods.on_node(best.node) if one.key in keys]
        return [] if any(state.is_assumed(one.uid) for one in victims) else victims
