"""Combines predicate results into feasible nodes and Volcano's fit error."""

from __future__ import annotations

from collections import Counter
from functools import cached_property
from typing import TYPE_CHECKING, NamedTuple

import numpy as np
import numpy.typing as npt

from scheduler.framework.status import Code

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from scheduler.framework.status import Status

Mask = npt.NDArray[np.bool_]
Rows = npt.NDArray[np.intp]


class Rejection(NamedTuple):
    """A status and the node rows that it applies to. The mask is never modified."""

    status: Status
    mask: Mask


class Fit:
    """The outcome of the predicates for one pod. It does not refer to the cluster state, so it stays valid.

    A stage is the result of one Volcano plugin. Only the first stage that rejects a node counts, and within it the
    rejections up to the first one that eviction cannot resolve.
    """

    def __init__(self, live: Mask, stages: Iterable[list[Rejection]]) -> None:
        self.stages: list[list[Rejection]] = []
        self._live = self._passed = live
        for stage in stages:
            passed = self._passed
            for rejection in stage:
                passed = passed & ~rejection.mask
            if stage and np.count_nonzero(passed) != np.count_nonzero(self._passed):
                self.stages.append(stage)
                self._passed = passed

    @property
    def feasible(self) -> Rows:
        """The rows that passed, in ascending order."""
        return self._passed.nonzero()[0]

    def passes(self, row: int) -> bool:
        """Return whether a row passed."""
        return bool(self._passed[row])

    @cached_property
    def resolvable(self) -> Mask:
        """A mask of the rows that passed, or that may pass after evictions."""
        resolvable = self._live
        for status, mask in self._reported():
            if status.code is not Code.UNSCHEDULABLE:
                resolvable = resolvable & ~mask
        return resolvable

    @cached_property
    def message(self) -> str:
        """The fit error in Volcano's words, with the number of nodes for each reason."""
        counts: Counter[str] = Counter()
        for status, mask in self._reported():
            counts[status.message] += int(np.count_nonzero(mask))
        summary = f"0/{np.count_nonzero(self._live & ~self._passed)} nodes are unavailable"
        reasons = sorted(f"{count} {reason}" for reason, count in counts.items() if count)
        return f"{summary}: {', '.join(reasons)}." if reasons else summary

    @cached_property
    def plugins(self) -> frozenset[str]:
        """The plugins behind the reasons in `message`."""
        return frozenset(status.plugin for status, mask in self._reported() if status.plugin and mask.any())

    def _reported(self) -> Iterator[Rejection]:
        passed = self._live
        for stage in self.stages:
            evaluated = passed
            for status, mask in stage:
                yield Rejection(status, mask & evaluated)
                passed = passed & ~mask
                if status.code is not Code.UNSCHEDULABLE:
                    evaluated = evaluated & ~mask
