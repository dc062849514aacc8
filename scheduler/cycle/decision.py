"""The result of filtering and scoring nodes for one pod, and the errors raised when no node fits."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np
import numpy.typing as npt

from scheduler.framework.diagnosis import Rejections
from scheduler.framework.runtime.pre_filter import EMPTY_OUTCOME

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from scheduler.framework.cycle import Cycle
    from scheduler.framework.runtime.scoring import PluginScores
    from scheduler.framework.status import Code

Rows = npt.NDArray[np.intp]
Int64s = npt.NDArray[np.int64]

NO_NODES = "no nodes available to schedule pods"
_NO_ROWS: Final[Rows] = np.empty(0, np.intp)


class NoNodesError(Exception):
    """The cluster has no nodes."""

    def __init__(self) -> None:
        super().__init__(NO_NODES)


class FitError(Exception):
    """The pod fits on no node. `rejections` holds the reasons."""

    def __init__(self, rejections: Rejections) -> None:
        super().__init__(rejections)
        self.rejections = rejections

    def __str__(self) -> str:
        return self.rejections.message()


class TopScores:
    """The top-scoring feasible nodes, with arrays that are computed on demand.

    `totals` (int64) and `best` (intp) read cached state that the next decision with the same `SharedPlan` changes.
    Calling them after that raises RuntimeError.
    """

    __slots__ = ("best", "leaders", "totals")

    def __init__(self, leaders: list[int] | Rows, best: Callable[[], Rows], totals: Callable[[], Int64s]) -> None:
        self.leaders = leaders
        self.best = best
        self.totals = totals


class Decision:
    """The result of one attempt, before ties are broken.

    - `feasible`: the rows of the nodes that fit.
    - `leaders`: the feasible rows with the highest total; any of them may be picked. `best` is the same as an array.
    - `rejections`: why the other nodes were rejected.
    - `derived`: whether `feasible` is exactly the rows that passed all filters, in ascending order.
    - `evaluated`: the number of nodes evaluated.
    - `scores`: per-plugin scores, if details were requested.
    - `start`: the position in the node order where the search began, before the modulo by the number of candidates.
      `next_start` is where the next search begins.
    - `percentage`: the active percentageOfNodesToScore, or None if sampling is off.
    - `timings`: (extension point, code, seconds) for each extension point reached.
    """

    __slots__ = (
        "_top_scores",
        "_totals",
        "cycle",
        "derived",
        "evaluated",
        "feasible",
        "leaders",
        "next_start",
        "nominated",
        "percentage",
        "pre_filter",
        "pre_score_skipped",
        "rejections",
        "scores",
        "start",
        "timings",
    )

    def __init__(self, cycle: Cycle, start: int, percentage: int | None) -> None:
        self.cycle = cycle
        self.start = self.next_start = start
        self.percentage = percentage
        self.pre_filter = EMPTY_OUTCOME
        self.rejections = Rejections(cycle)
        self.feasible: Rows = _NO_ROWS
        self.leaders: Sequence[int] | Rows = ()
        self._top_scores: TopScores | None = None
        self._totals: Int64s | None = None
        self.derived = not cycle.extenders
        self.evaluated = 0
        self.nominated = False
        self.pre_score_skipped: frozenset[str] = frozenset()
        self.scores: list[PluginScores] = []
        self.timings: list[tuple[str, Code, float]] = []

    def reset(self) -> None:
        """Discard the partial results of the fast path, so that the full path can start over."""
        cycle = self.cycle
        cycle.data.clear()
        cycle.feasible = None
        if cycle.trace is not None:
            cycle.trace.forget_scores()
        self.feasible = _NO_ROWS
        self.derived = not cycle.extenders
        self.rejections = Rejections(cycle)
        self.timings = []
        self._top_scores = self._totals = None

    def end_search(self, extra: int = 0) -> None:
        """Count the evaluated nodes, and set `next_start` past them and `extra` more (nextStartNodeIndex)."""
        evaluated = self.rejections.evaluated
        nodes = len(self.cycle.state.nodes)
        self.evaluated = nodes if evaluated is self.rejections.live else int(np.count_nonzero(evaluated))
        self.next_start = (self.start + self.evaluated + extra) % nodes

    def take_scores(self, scores: TopScores | Int64s) -> None:
        """Store the totals, which are in the order of `feasible`, and select the top-scoring nodes."""
        if isinstance(scores, TopScores):
            self._top_scores = scores
            self.leaders = scores.leaders
        else:
            self._totals = scores
            self.leaders = self.feasible[(scores == np.maximum.reduce(scores)).nonzero()[0]]

    @property
    def scored(self) -> bool:
        """Whether the feasible nodes were scored."""
        return self._totals is not None or self._top_scores is not None

    @property
    def totals(self) -> Int64s | None:
        """The int64 total of each node in `feasible`, or None if no scoring was needed.

        Read this and `best` before the next decision. After it they may raise RuntimeError.
        """
        if self._totals is None and self._top_scores is not None:
            self._totals = self._top_scores.totals()
        return self._totals

    @property
    def best(self) -> Rows:
        """The rows with the highest total, as an intp array."""
        if self._top_scores is not None:
            return self._top_scores.best()
        return np.asarray(self.leaders, np.intp)

    @property
    def begun(self) -> bool:
        """Whether PreFilter completed. If not, only `timings` is set."""
        return self.pre_filter is not EMPTY_OUTCOME

    @property
    def filtered(self) -> bool:
        """Whether the pod passed PreFilter."""
        return self.begun and self.pre_filter.status is None
