"""Explains the gangs whose members wait in the queue of the ordinary profiles."""

from __future__ import annotations

import abc
import dataclasses
import time
from contextlib import ExitStack, contextmanager
from functools import cached_property
from typing import TYPE_CHECKING, Any, Final

from msgspec.structs import replace

from scheduler.api.times import format_time
from scheduler.explain.evaluate import NOT_ASKED
from scheduler.explain.groups import UNSCHEDULABLE
from scheduler.explain.views import Blocker, GroupExplanation
from scheduler.framework.explain.wording import count
from scheduler.framework.status import PluginError
from scheduler.gangs.explain.changes import changed_cluster, changed_group, changed_member
from scheduler.gangs.explain.cluster_changes import misfit_candidates
from scheduler.gangs.explain.competitors import CUT_SHORT, CompetingGangs, Competitors
from scheduler.gangs.explain.dry_run import DryRun
from scheduler.gangs.explain.members import may_depend_on_ties
from scheduler.gangs.explain.misfit import filtered, misfit_facts
from scheduler.gangs.explain.outcome import GangOutcome, QueuedGang
from scheduler.gangs.explain.search import ChangeSearch, Effects

if TYPE_CHECKING:
    from collections.abc import Collection, Hashable, Iterator, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.cache.what_if import WhatIf
    from scheduler.explain.steps import Steps
    from scheduler.explain.views import Evaluation
    from scheduler.gangs.explain.changes import Candidate, Change
    from scheduler.gangs.explain.dry_run import Trial

_MAX_DOMAINS: Final = 16
"""A change is tried in this many of the best topology domains, and in those of the nodes that it edits or adds."""


class QueuedExplainer(CompetingGangs):
    """Leaves it to a subclass to read a gang, place its members and propose edits of its PodGroup."""

    @abc.abstractmethod
    def _pod_group(self, key: str) -> Any | None:
        """Return the PodGroup, or None if it does not exist. Raises PluginError if it cannot be read."""

    @abc.abstractmethod
    def _gang(self, key: str, group: Any | None) -> QueuedGang:
        """Return the gang as it would be with this PodGroup. Raises PluginError."""

    @abc.abstractmethod
    def _blockers(self, gang: QueuedGang) -> Iterator[Blocker]:
        """Yield the rules of this kind of gang that hold it back, whether or not its members fit."""

    @abc.abstractmethod
    def _place(self, gang: QueuedGang, dry: DryRun, near: Collection[str]) -> tuple[list[Trial], Sequence[Blocker]]:
        """Try the pending members, and leave the state unchanged. Return the trials, the best first, and any blocker.

        If `near` names nodes, only their topology domains need to be tried. Raises PluginError.
        """

    @abc.abstractmethod
    def group_candidates(self, gang: QueuedGang) -> Iterator[Candidate]:
        """Propose creating or editing the PodGroup."""

    @cached_property
    def competitors(self) -> Competitors:
        """The other waiting pods."""
        return Competitors(self._scheduler, replay=self.options.replay)

    def explains(self, pod: PodInfo) -> bool:
        """Return whether the pod is a member that is pending, or that waits at Permit."""
        scheduler = self._scheduler
        if not self.group_of(pod) or pod.terminating or scheduler.unscheduled.get(pod.uid) is None:
            return False
        return self._state.pods.get(pod.uid) is None or scheduler.waiting.get(pod.uid) is not None

    def owns(self, key: str) -> bool:
        """Return whether the group has a member of one of this scheduler's profiles."""
        gang = self._gang(key, None)
        return any(
            pod.scheduler_name in self._scheduler.profiles for pod in (*gang.placed, *gang.holding, *gang.pending)
        )

    def waiting(self) -> dict[str, list[PodInfo]]:
        """Return the members that are not bound yet."""
        found: dict[str, list[PodInfo]] = {}
        for pod in filter(self.explains, self._scheduler.unscheduled):
            found.setdefault(self.group_of(pod), []).append(pod)
        return found

    def group(self, key: str, *, advise: bool = True) -> Steps[GroupExplanation | None]:
        """Explain a group. Return None if it has neither a PodGroup nor members."""
        start, outcome = time.monotonic(), self.dry_run(key)
        if outcome is None:
            return None
        view = self._describe(outcome, None)
        if advise and view.result == UNSCHEDULABLE:
            return (yield from self._advise(view, outcome, None, start))
        return view

    def evaluate(self, pod: PodInfo) -> Steps[Evaluation]:
        """Explain a member for which `explains` is true."""
        start, outcome = time.monotonic(), self.dry_run(self.group_of(pod))
        if outcome is None:
            return self._evaluation(pod, (UNSCHEDULABLE, "", "is no longer pending"), None)
        view = self._describe(outcome, pod)
        if not outcome.places(pod):
            view = yield from self._advise(replace(view, member=pod.key), outcome, pod, start)
        return self._evaluation(pod, outcome.prospect(pod), view)

    def attempt(self, key: str, dry: DryRun) -> tuple[Sequence[PodInfo], Trial | None]:
        """Return a gang's pending members, and their placement if it would be bound now."""
        try:
            outcome = self._outcome(self._gang(key, self._pod_group(key)), dry, ())
        except PluginError:
            return (), None
        return outcome.gang.pending, outcome.best if outcome.binds else None

    def dry_run(
        self, key: str, changes: Sequence[Change] = (), seed: int = 0, near: Collection[str] = ()
    ) -> GangOutcome | None:
        """Return the gang's outcome after the changes, or None if the gang or an edited node is gone. See `_place`."""
        try:
            group = self._pod_group(key)
            gang = self._gang(key, group)
            if group is None and not (gang.placed or gang.pending or gang.holding):
                return None
            if group is None and changes and not any(change.creates for change in changes):  # deleted meanwhile
                return None
            with changed_cluster(self._state, changes) as possible:
                if not possible:
                    return None
                return self._changed_outcome(self._gang(key, changed_group(group, changes)), changes, seed, near)
        except PluginError as exc:
            return GangOutcome(self._gang(key, None), (), [Blocker(sentence=str(exc), limit="error")])

    def _changed_outcome(
        self, gang: QueuedGang, changes: Sequence[Change], seed: int, near: Collection[str]
    ) -> GangOutcome:
        gang = dataclasses.replace(gang, pending=[changed_member(pod, changes, self._state) for pod in gang.pending])
        members = [*gang.pending, *gang.holding]
        with self.competitors.placed(seed, members, changed=bool(changes)) as ahead, self._state.what_if() as trial:
            gang = dataclasses.replace(gang, holding=[pod for pod in gang.holding if self._holds(pod, changes, trial)])
            dry = DryRun(self._scheduler, self.competitors.profiles, seed)
            outcome = self._outcome(gang, dry, near)
        outcome.ahead = ahead
        return outcome

    def _holds(self, pod: PodInfo, changes: Sequence[Change], trial: WhatIf) -> bool:
        """Apply the edits of a member that waits at Permit. Return whether it still fits on its node.

        It is not placed again, because its binding cycle owns its devices and volumes.
        """
        if (edited := changed_member(pod, changes, self._state)) is pod:
            return True
        trial.remove(pod)
        if filtered(self._state, self.competitors.profiles.of(pod), edited.on(""), pod.node_name) is None:
            return False
        trial.add(edited, pod.node_name)
        return True

    def _outcome(self, gang: QueuedGang, dry: DryRun, near: Collection[str]) -> GangOutcome:
        if gang.group is None:
            return GangOutcome(
                gang, (), [Blocker(sentence=f"PodGroup {gang.key} does not exist", limit="PodGroupNotFound")]
            )
        blocked = {self._scheduler.blocked.get(pod.scheduler_name, "") for pod in gang.pending} - {""}
        blockers = [*(Blocker(sentence=text, limit="error") for text in sorted(blocked)), *self._blockers(gang)]
        with self._without_nominations(gang):
            trials, more = self._place(gang, dry, near) if gang.pending or gang.holding else ([], ())
        return GangOutcome(gang, trials, [*blockers, *more])

    @contextmanager
    def _without_nominations(self, gang: QueuedGang) -> Iterator[None]:
        """Hide the nominations of the pending members, so that none blocks a peer."""
        nominations, own = self._state.nominations, {pod.uid for pod in gang.pending}
        with ExitStack() as stack:
            for node in set(map(nominations.node_of, own)):
                for pod in (pod for pod in nominations.on_node(node) if pod.uid in own):
                    nominations.remove(pod.uid)
                    stack.callback(nominations.add, pod, node)
            yield

    def _describe(self, outcome: GangOutcome, member: PodInfo | None) -> GroupExplanation:
        gang, misfit = outcome.gang, outcome.misfit(member)
        facts: tuple[str, ...] = ()
        if misfit is not None and outcome.best.failures:
            with self.competitors.placed(0, gang.pending, changed=False), self._without_nominations(gang):
                facts = misfit_facts(self._state, self.competitors.profiles.of(misfit.pod), misfit)
        if facts and outcome.ahead:
            facts += (f"{count(outcome.ahead, 'pod')} ahead of it in the queue took a node first",)
        domains = outcome.domains()
        return GroupExplanation(
            time=format_time(self.options.clock()),
            group=gang.key,
            result=outcome.verdict(),
            sentence=outcome.sentence(),
            min_member=gang.minimum,
            blockers=outcome.blockers if gang.pending or outcome.verdict() == UNSCHEDULABLE else (),
            members=outcome.members(),
            not_tried=(NOT_ASKED,) if gang.pending and self._scheduler.extenders else (),
            api_group=self.api_group,
            fit=outcome.fit,
            facts=facts,
            topology_key=gang.topology_key,
            domains=domains,
            domain_count=len(outcome.trials) if domains else 0,
        )

    def _advise(
        self, view: GroupExplanation, outcome: GangOutcome, member: PodInfo | None, start: float
    ) -> Steps[GroupExplanation]:
        if any(blocker.limit == "error" for blocker in outcome.blockers):
            return view
        # The last dry run and the final control may both end after the deadline.
        reserve = 2 * (time.monotonic() - start) * _MAX_DOMAINS / max(len(outcome.trials), _MAX_DOMAINS)
        view = yield from _Search(self, outcome, member, start + self.options.seconds - reserve).advise(
            view, self.confirm
        )
        return replace(view, not_tried=(*view.not_tried, CUT_SHORT)) if self.competitors.cut_short else view

    def candidates(self, outcome: GangOutcome, member: PodInfo | None, errors: dict[str, str]) -> list[Candidate]:
        """Return the changes to try. Explainer failures are added to `errors`."""
        found = list(self.group_candidates(outcome.gang))
        if (misfit := outcome.misfit(member)) is None or outcome.gang.group is None:
            return found
        misfit = misfit._replace(demand=len(self._scheduler.unscheduled), daemons=self.competitors.daemons())
        # Another domain may need a smaller change than the one that comes closest.
        elsewhere = [] if misfit.domain is None else [misfit._replace(peers=(), domain=None)]
        profile = self.competitors.profiles.of(misfit.pod)
        for one in (misfit, *elsewhere):
            found += misfit_candidates(one, self._state, profile, errors)
        # If time runs out, a change that starts the whole gang is worth more than a lower minimum.
        return sorted(found, key=lambda one: one.kind.startswith("lowerMin"))


class _Search(ChangeSearch[GangOutcome]):
    """A search for changes that place `member`, or that admit the gang if it is None."""

    def __init__(
        self, explainer: QueuedExplainer, baseline: GangOutcome, member: PodInfo | None, deadline: float
    ) -> None:
        super().__init__(baseline, deadline, explainer.options.dry_runs)
        self._explainer = explainer
        self._member = member

    def _dry_run(self, changes: Sequence[Change], seed: int) -> GangOutcome | None:
        trials, near = self._baseline.trials, []
        if len(trials) > _MAX_DOMAINS:  # A gang that fits in one of these domains is admitted.
            edits = [one for change in changes for one in change.cluster]
            near = [name for one in edits for name in (*one.nodes, *(node.metadata.name for node in one.new))]
            near += [trial.example for trial in trials[:_MAX_DOMAINS]]
        return self._explainer.dry_run(self._baseline.gang.key, changes, seed, near)

    def _candidates(self, outcome: GangOutcome) -> list[Candidate]:
        return self._explainer.candidates(outcome, self._member, self.notes)

    def _admits(self, outcome: GangOutcome) -> bool:
        return outcome.verdict() != UNSCHEDULABLE if self._member is None else outcome.places(self._member)

    def _obstacles(self, outcome: GangOutcome) -> set[Hashable]:
        return {*(blocker.limit for blocker in outcome.blockers), *outcome.best.failures.items()}

    def _by_chance(self, outcome: GangOutcome) -> bool:
        return bool(outcome.ahead) or may_depend_on_ties(outcome.gang.pending)

    def _effects(self, outcome: GangOutcome) -> Effects:
        pending = len(outcome.gang.pending) - len(outcome.best.nodes)
        return Effects(len(outcome.best.victims), outcome.ahead - self._baseline.ahead, pending)


def too_few_members(gang: QueuedGang, existing: int) -> Iterator[Blocker]:
    """Yield a blocker if the gang has fewer members than it needs."""
    if existing < gang.needed:
        sentence = f"it needs {count(gang.needed, 'member')}, and has {count(existing, 'pod')}"
        yield Blocker(sentence=sentence, limit="members")
