"""Searches for changes that admit a group, within a budget of dry-run sessions.

Each candidate is tried at its largest size and then shrunk by bisection. A candidate that only uncovers another
obstacle is combined with the candidates for that obstacle, if no single change is enough.
"""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, Final, TypeAlias

from scheduler.explain.views import GroupHelp
from scheduler.framework.explain.kubectl import combined, shell_lines
from scheduler.framework.explain.wording import count
from scheduler.volcano.explain.cluster_changes import cluster_candidates
from scheduler.volcano.explain.object_changes import group_candidates, queue_candidates, quota_candidates
from scheduler.volcano.explain.outcome import UNSCHEDULABLE
from scheduler.volcano.explain.queues import queue_views
from scheduler.volcano.explain.trial import Candidate, dry_run

if TYPE_CHECKING:
    from scheduler.cache.state import ClusterState
    from scheduler.explain.steps import Steps
    from scheduler.volcano.explain.outcome import Outcome
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.runner import VolcanoRunner

MAX_SESSIONS: Final = 100
_MAX_COMBINED: Final = 3
_SHOWN: Final = 6

Sizes: TypeAlias = dict[Candidate, int]


class Search:
    """A search for changes that place `member`, or that admit the group if it is None.

    No session starts after `deadline`, a `time.monotonic` value. `notes` says what was skipped.
    """

    def __init__(
        self, state: ClusterState, runner: VolcanoRunner, baseline: Outcome, member: Task | None, deadline: float
    ) -> None:
        self._state = state
        self._runner = runner
        self._baseline = baseline
        self._member = member
        self._deadline = deadline
        self.tried = 0
        self.notes: dict[str, str] = {}

    def run(self) -> Steps[tuple[GroupHelp, ...]]:
        """Return the verified suggestions, yielding before each session."""
        found: dict[frozenset[str], GroupHelp] = {}
        frontier: list[tuple[Sizes, Outcome]] = [({}, self._baseline)]
        for applied, before in frontier:
            if found or self._exhausted():
                break
            for candidate in self._candidates(before):
                sizes = {**applied, candidate: candidate.largest}
                kinds = frozenset(one.kind for one in sizes)
                if candidate in applied or kinds in found or len(found) == _SHOWN:
                    continue
                after = yield from self._try(sizes)
                if after is None:
                    continue
                if self._admits(after):
                    found[kinds] = yield from self._shrink(sizes, after)
                elif len(sizes) < _MAX_COMBINED and _obstacles(after) != _obstacles(before):
                    frontier.append((sizes, after))
        if found:
            # The cluster changes between steps. A group that now fits anyway would have verified any change.
            control = dry_run(self._state, self._runner, self._baseline.job.key)
            if control is None or self._admits(control):
                self.notes["changed"] = "the group stopped waiting during the search: evaluate it again"
                return ()
        return tuple(found.values())

    def _candidates(self, outcome: Outcome) -> list[Candidate]:
        candidates = [
            *queue_candidates(outcome, queue_views(self._runner, outcome.session)),
            *quota_candidates(outcome, self._state),
            *group_candidates(outcome, self._state),
        ]
        if outcome.job.key in outcome.session.jobs:
            candidates += cluster_candidates(outcome, self._state, self._runner.engine.profile, self.notes)
        return sorted((one for one in candidates if one.largest > 0), key=lambda one: one.kind == "useQueue")

    def _exhausted(self) -> bool:
        if self.tried < MAX_SESSIONS and time.monotonic() + 2 * self._baseline.session.seconds < self._deadline:
            return False
        self.notes["budget"] = (
            f"the search stopped after {count(self.tried, 'dry run')}: other or smaller changes may help"
        )
        return True

    def _try(self, sizes: Sizes) -> Steps[Outcome | None]:
        yield
        if self._exhausted():
            return None
        self.tried += 1
        changes = [candidate.sized(size) for candidate, size in sizes.items() if size]
        return dry_run(self._state, self._runner, self._baseline.job.key, changes)

    def _admits(self, outcome: Outcome) -> bool:
        return outcome.verdict() != UNSCHEDULABLE if self._member is None else outcome.places(self._member)

    def _shrink(self, sizes: Sizes, outcome: Outcome) -> Steps[GroupHelp]:
        """Make each change smaller, or drop it. Only sizes that a session has confirmed together are kept."""
        for candidate in reversed(list(sizes)):
            too_small = 0 if len(sizes) == 1 else -1
            while sizes[candidate] - too_small > 1:
                middle = (too_small + sizes[candidate]) // 2
                smaller = yield from self._try({**sizes, candidate: middle})
                if smaller is not None and self._admits(smaller):
                    sizes[candidate], outcome = middle, smaller
                else:
                    too_small = middle
        changes = [(candidate.kind, candidate.sized(size)) for candidate, size in sizes.items() if size]
        evicted = outcome.session.evictions.keys() - self._baseline.session.evictions.keys()
        effect = f", which evicts {count(len(evicted), 'pod')}" if evicted else ""
        return GroupHelp(
            kind="+".join(kind for kind, _ in changes),
            sentence=" and ".join(change.text for _, change in changes) + effect,
            commands=shell_lines(combined(change.kubectl for _, change in changes)),
            change={
                f"{index}.{key}" if changes[1:] else key: value
                for index, (_, change) in enumerate(changes)
                for key, value in change.details.items()
            },
        )


def _obstacles(outcome: Outcome) -> set[object]:
    """Return what held the group back. A change that alters this has made progress."""
    return {
        *((blocker.plugin, blocker.limit, blocker.queue) for blocker in outcome.blockers()),
        *((uid, task.fit_error) for uid, task in outcome.waiting.items()),
    }
