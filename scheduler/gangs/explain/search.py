"""Searches for changes that admit a gang, within a budget of dry runs.

Each candidate is tried at its largest size and then shrunk. A candidate that only uncovers another obstacle is
combined with the candidates for that obstacle, if no single change is enough.
"""

from __future__ import annotations

import abc
import time
from typing import TYPE_CHECKING, Final, Generic, NamedTuple, TypeAlias, TypeVar

from msgspec.structs import replace

from scheduler.explain.groups import MAX_DRY_RUNS
from scheduler.explain.views import GroupHelp, HelpPart
from scheduler.framework.explain.kubectl import combined, shell_lines
from scheduler.framework.explain.wording import count, listed
from scheduler.gangs.explain.changes import Candidate

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable, Iterable, Sequence

    from scheduler.explain.steps import Steps
    from scheduler.explain.views import GroupExplanation
    from scheduler.gangs.explain.changes import Change

    Confirm = Callable[[Sequence[Change]], bool | None]

_MAX_COMBINED: Final = 3
_SHOWN: Final = 6
_NOT_SIMULATED: Final = "not every suggestion could be simulated in full: other pods may take the room"
TIE_BREAKS: Final = 6
"""How many ways of breaking ties between nodes a change must succeed with, if the result may depend on them."""

Sizes: TypeAlias = dict[Candidate, int]
R = TypeVar("R")


class Effects(NamedTuple):
    """How many more pods a change has evicted and placed ahead of the gang, and how many members it leaves pending."""

    evicted: int
    ahead: int
    pending: int

    def __str__(self) -> str:
        texts = (
            f"evicts {count(self.evicted, 'pod')}",
            f"also places {count(self.ahead, 'other waiting pod')}",
            f"leaves {count(self.pending, 'member')} pending",
        )
        shown = [text for text, number in zip(texts, self, strict=True) if number > 0]
        return f", which {listed(shown)}" if shown else ""


class ChangeSearch(abc.ABC, Generic[R]):
    """A search that starts from `baseline`, the result of a dry run without changes.

    After `dry_runs` changes, only one that has succeeded is still made smaller. Nothing is tried after `deadline`, a
    `time.monotonic` value. `notes` says what was skipped.
    """

    def __init__(self, baseline: R, deadline: float, dry_runs: int = MAX_DRY_RUNS) -> None:
        self._baseline = baseline
        self._deadline = deadline
        self._dry_runs = dry_runs
        self._confirm: Confirm | None = None
        self._simulated: list[Sizes] = []
        self.tried = 0
        self.notes: dict[str, str] = {}

    @abc.abstractmethod
    def _dry_run(self, changes: Sequence[Change], seed: int) -> R | None:
        """Return the result after the changes, or None if the group or an edited node is gone."""

    @abc.abstractmethod
    def _candidates(self, outcome: R) -> Iterable[Candidate]:
        """Return the changes to try for a result, in the order in which to list them."""

    @abc.abstractmethod
    def _admits(self, outcome: R) -> bool:
        """Return whether the result is the one that the search is for."""

    @abc.abstractmethod
    def _obstacles(self, outcome: R) -> set[Hashable]:
        """Return what held the group back. A change that alters this has made progress."""

    @abc.abstractmethod
    def _by_chance(self, outcome: R) -> bool:
        """Return whether a success may depend on how ties between nodes were broken."""

    @abc.abstractmethod
    def _effects(self, outcome: R) -> Effects:
        """Return what else a successful change does, compared with the baseline."""

    def advise(self, view: GroupExplanation, confirm: Confirm | None) -> Steps[GroupExplanation]:
        """Return the explanation with the results of `run`. See `GangExplainer.confirm`."""
        self._confirm = confirm
        helps = yield from self.run()
        if confirm is not None and not all(one.simulated for one in helps):
            self.notes["simulated"] = _NOT_SIMULATED
        return replace(view, helps=helps, tried=self.tried, not_tried=(*view.not_tried, *self.notes.values()))

    def run(self) -> Steps[tuple[GroupHelp, ...]]:
        """Return the verified suggestions, one of each kind and those for the whole gang first. Yield often."""
        found: dict[frozenset[str], tuple[Sizes, R]] = {}
        frontier: list[tuple[Sizes, R]] = [({}, self._baseline)]
        for applied, before in frontier:
            if found or self._exhausted():
                break
            for candidate in dict.fromkeys(self._candidates(before)):
                kinds = frozenset(one.kind for one in (*applied, candidate))
                sizes = {**applied, candidate: _worth_trying(candidate, found.get(kinds, ({},))[0])}
                if (
                    any(map(candidate.excludes, applied))
                    or sizes[candidate] < 1
                    or (len(found) == _SHOWN and kinds not in found)
                ):
                    continue
                after = yield from self._try(sizes)
                if after is None:
                    continue
                if self._admits(after):
                    if smallest := (yield from self._smallest(sizes, after)):
                        found[kinds] = smallest
                elif len(sizes) < _MAX_COMBINED and self._obstacles(after) != self._obstacles(before):
                    frontier.append((sizes, after))
        if found and self._stopped_waiting():
            self.notes["changed"] = "the group stopped waiting during the search: evaluate it again"
            return ()
        ranked = sorted(found.values(), key=lambda one: self._effects(one[1]).pending > 0)
        helps = (self._help(sizes, outcome) for sizes, outcome in ranked)
        return tuple({frozenset(one.kind.split("+")): one for one in helps}.values())

    def _stopped_waiting(self) -> bool:
        """Return whether the cluster has changed so that the group fits anyway, which would verify any change."""
        controls = (self._dry_run((), seed) for seed in range(TIE_BREAKS))
        return all(control is None or self._admits(control) for control in controls)

    def _exhausted(self, *, finishing: bool = False) -> bool:
        if (finishing or self.tried < self._dry_runs) and time.monotonic() < self._deadline:
            return False
        self.notes["budget"] = (
            f"the search stopped after {count(self.tried, 'dry run')}: other or smaller changes may help"
        )
        return True

    def _try(self, sizes: Sizes, *, finishing: bool = False) -> Steps[R | None]:
        """Return the result of a change, or None if it was not tried."""
        yield
        if self._exhausted(finishing=finishing):
            return None
        self.tried += 1
        return self._dry_run(_changes(sizes), 0)

    def _holds(self, sizes: Sizes, outcome: R) -> Steps[bool]:
        """Return whether a change that succeeded once does so however ties are broken, and is confirmed."""
        for seed in range(1, TIE_BREAKS) if self._by_chance(outcome) else ():
            yield
            if self._exhausted(finishing=True):
                return False
            other = self._dry_run(_changes(sizes), seed)
            if other is None or not self._admits(other):
                return False
        confirmed = None if self._confirm is None else self._confirm(_changes(sizes))
        self._simulated += [sizes] if confirmed else []
        return confirmed is not False

    def _smallest(self, sizes: Sizes, outcome: R) -> Steps[tuple[Sizes, R] | None]:
        """Return the smallest form of a successful change that holds, or None."""
        small = yield from self._shrink(sizes, outcome, strict=False)
        if (yield from self._holds(*small)):
            return small
        if small[0] == sizes or not (yield from self._holds(sizes, outcome)):
            return None
        return (yield from self._shrink(sizes, outcome, strict=True))

    def _shrink(self, sizes: Sizes, outcome: R, *, strict: bool) -> Steps[tuple[Sizes, R]]:
        """Make each change smaller, or drop it. Only sizes that succeeded together, and with `strict` hold, are kept.

        Sizes double from the smallest before they are bisected, since a larger change can let other pods take the room.
        """
        for candidate in reversed(list(sizes)):
            too_small = 0 if len(sizes) == 1 else -1
            while sizes[candidate] - too_small > 1:
                size = min(max(2 * too_small, too_small + 1), (too_small + sizes[candidate]) // 2)
                smaller = {**sizes, candidate: size}
                after = yield from self._try(smaller, finishing=True)
                if (
                    after is not None
                    and self._admits(after)
                    and (not strict or (yield from self._holds(smaller, after)))
                ):
                    sizes, outcome = smaller, after
                else:
                    too_small = size
        return sizes, outcome

    def _help(self, sizes: Sizes, outcome: R) -> GroupHelp:
        changes = [(candidate.kind, candidate.sized(size)) for candidate, size in sizes.items() if size]
        return GroupHelp(
            kind="+".join(kind for kind, _ in changes),
            sentence=" and ".join(change.text for _, change in changes) + str(self._effects(outcome)),
            commands=shell_lines(combined(change.kubectl for _, change in changes)),
            parts=tuple(HelpPart(kind=kind, change=change.details) for kind, change in changes if changes[1:]),
            simulated=sizes in self._simulated,
            change={
                f"{index}.{key}" if changes[1:] else key: value
                for index, (_, change) in enumerate(changes)
                for key, value in change.details.items()
            },
        )


def _changes(sizes: Sizes) -> list[Change]:
    return [candidate.sized(size) for candidate, size in sizes.items() if size]


def _worth_trying(candidate: Candidate, best: Sizes) -> int:
    """Return the largest size at which a candidate would improve on the `best` change of the same kinds so far."""
    return min([candidate.largest, *(size - 1 for other, size in best.items() if other.kind == candidate.kind)])
