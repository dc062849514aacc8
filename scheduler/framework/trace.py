"""Collects an attempt's steps and uncached scores for its decision record."""

from __future__ import annotations

from array import array
from typing import TYPE_CHECKING, Any, Protocol, TypeAlias

from scheduler.framework.status import Code

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping, Sequence

    from scheduler.framework.results import PluginScores, Scores
    from scheduler.framework.status import Status

WAIT_ON_PERMIT = "WaitOnPermit"
YIELD = "Yield"
"""The step in which a pod waits for another scheduler, whose name takes the place of the plugin's."""


StepKey: TypeAlias = tuple[str, str, Code, str]
"""(extension point, the only or deciding plugin, outcome, error message)."""


GivenScores: TypeAlias = "tuple[Any, int, Scores, Scores]"
"""Uncached scores of the feasible nodes: (ScorePlugin, weight, raw scores, weighted scores)."""


class Trace:
    """The steps of one attempt, including its binding cycle.

    `scores` (uncached plugins) and `given` (extenders) are held until the record copies them. `waits` has the Permit
    timeouts in seconds. Once `ended`, `failure` is None or (whether it is a rejection rather than an error, message).
    """

    __slots__ = ("_keys", "_seconds", "ended", "failure", "given", "scores", "waits")

    def __init__(self) -> None:
        self._keys: list[StepKey] | tuple[StepKey, ...] = []
        self._seconds: list[float] | array[float] = []
        self.ended = False
        self.failure: tuple[bool, str] | None = None
        self.scores: list[GivenScores] = []
        self.given: list[PluginScores] = []
        self.waits: Mapping[str, float] = _NO_WAITS

    def step(self, point: str, seconds: float, code: Code = Code.SUCCESS, plugin: str = "", error: str = "") -> None:
        """Append a step."""
        if isinstance(self._keys, list):
            self._keys.append((point, plugin, code, error))
            self._seconds.append(seconds)

    def begin_with(self, steps: Sequence[tuple[str, Code, float]]) -> None:
        """Prepend steps given as (point, code, seconds)."""
        if isinstance(self._keys, list) and isinstance(self._seconds, list):
            self._keys[:0] = [(point, "", code, "") for point, code, _ in steps]
            self._seconds[:0] = [seconds for _, _, seconds in steps]

    def forget_scores(self) -> None:
        """Release the scores after the record has copied them."""
        self.scores = []
        self.given = []

    def steps(self) -> Iterator[tuple[StepKey, float]]:
        """The steps so far, each with its seconds."""
        return zip(self._keys, self._seconds, strict=True)

    def end(self, failure: tuple[bool, str] | None = None) -> None:
        """Finish the trace and compact it. Most attempts share one sequence of steps."""
        if self.ended:
            return
        self.ended = True
        self.failure = failure
        keys = tuple(self._keys)
        if failure is None:
            keys = _SEQUENCES.setdefault(keys, keys)
            if len(_SEQUENCES) > _MOST:
                _SEQUENCES.clear()
        self._keys = keys
        self._seconds = array("f", self._seconds)


_NO_WAITS: dict[str, float] = {}
_SEQUENCES: dict[tuple[StepKey, ...], tuple[StepKey, ...]] = {}
"""Interned step sequences of successful attempts."""
_MOST = 256


class Named(Protocol):
    """A plugin, as traces and metrics see it."""

    @property
    def name(self) -> str: ...


class _Traced(Protocol):
    trace: Trace | None


def note(cycle: _Traced, point: str, plugins: Sequence[Named], status: Status | None, seconds: float) -> None:
    """Trace an extension point if it has plugins. `status` is None for success."""
    trace = cycle.trace
    if trace is None or not plugins:
        return
    if status is None:
        trace.step(point, seconds, plugin=plugins[0].name if len(plugins) == 1 else "")
    else:
        error = "" if status.code in (Code.SUCCESS, Code.SKIP) else status.message
        trace.step(point, seconds, status.code, status.plugin, error)
