"""Runs a shadow profile beside the active one and compares their decisions, without affecting pods."""

from __future__ import annotations

import logging
import time
from collections import Counter, deque
from contextlib import suppress
from typing import TYPE_CHECKING, Final

import msgspec
import numpy as np

from scheduler.cycle.algorithm import Algorithm, Decision, FitError
from scheduler.explain.agreement import Agreement, Verdict, agreement
from scheduler.framework.cycle import Cycle
from scheduler.framework.status import PluginError

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.cycle.outcome import Failure
    from scheduler.framework.runtime.profile import Profile
    from scheduler.metrics.instruments import Counter as CounterFamily

log = logging.getLogger(__name__)

SHARE: Final = 0.1
"""The CPU seconds per second that a shadow may use."""
BURST: Final = 0.5
"""The CPU seconds of unused budget that a shadow may accumulate."""


class Example(msgspec.Struct, frozen=True):
    """A differing decision: its Unix time, the pod ("namespace/name") and the comparison."""

    time: float
    pod: str
    agreement: Agreement


class Tally:
    """A shadow's cumulative results.

    - `observed`: the decisions of the active profile.
    - `compared`: those that the shadow repeated; others were skipped to save time.
    - `failed`: those that the shadow could not repeat.
    - `verdicts`: the compared decisions by verdict.
    - `behind`: by plugin, the number of differences that it contributed to.
    - `examples`: the most recent differences.
    """

    def __init__(self, examples: int) -> None:
        self.observed = 0
        self.compared = 0
        self.failed = 0
        self.verdicts: Counter[Verdict] = Counter()
        self.behind: Counter[str] = Counter()
        self.examples: deque[Example] = deque(maxlen=examples)
        self.last_failure = ""

    @property
    def different(self) -> int:
        """How many decisions differ."""
        return self.compared - self.verdicts[Verdict.SAME]

    def add(self, pod: str, found: Agreement, now: float) -> None:
        """Count a comparison."""
        self.compared += 1
        self.verdicts[found.verdict] += 1
        if not found.agrees:
            self.behind.update(found.behind)
            self.examples.append(Example(now, pod, found))


class Shadow:
    """A `ShadowHook` that repeats each decision with `profile`, on the same cluster state.

    The profile must have its own plugin instances. The search starts at the same node as the active profile's, so
    differences come only from the profile. Extender responses are replayed; if they cover different nodes, the decision
    counts as failed. PostFilter and the steps after node selection are skipped.

    `percentage` of decisions are sampled with `draw`, which returns numbers in 0..1. A shadow also uses at most SHARE
    of a CPU, measured by `clock`. `percentage_of_nodes_to_score` applies if the profile sets none.
    """

    def __init__(
        self,
        profile: Profile,
        *,
        draw: Callable[[], float],
        percentage: int = 100,
        percentage_of_nodes_to_score: int = 0,
        examples: int = 5,
        series: CounterFamily | None = None,
        clock: Callable[[], float] = time.perf_counter,
        now: Callable[[], float] = time.time,
    ) -> None:
        self.profile = profile
        self.tally = Tally(examples)
        self._draw = draw
        self._share = percentage / 100
        self._nodes = percentage_of_nodes_to_score
        self._series = series
        self._clock = clock
        self._now = now
        self._credit = BURST
        self._credited = clock()

    def __call__(self, cycle: Cycle, decision: Decision, failure: Failure | None, node: str) -> None:
        """Repeat the decision and compare the results. Errors count as shadow failures and are never raised."""
        self.tally.observed += 1
        if not self._affordable():
            return
        start = self._clock()
        try:
            self._compare(cycle, decision, failure, node)
        except Exception as exc:
            if not isinstance(exc, PluginError):
                log.exception("The shadow of profile %s failed on pod %s", self.profile.name, cycle.pod.key)
            self.tally.failed += 1
            self.tally.last_failure = f"{cycle.pod.key}: {exc}"
        self._credit -= self._clock() - start

    def _affordable(self) -> bool:
        now = self._clock()
        self._credit = min(BURST, self._credit + (now - self._credited) * SHARE)
        self._credited = now
        return self._credit > 0 and (self._share >= 1 or self._draw() < self._share)

    def _compare(self, cycle: Cycle, decision: Decision, failure: Failure | None, node: str) -> None:
        mine = self._decide(cycle, decision)
        if cycle.extenders and not np.array_equal(np.sort(mine.feasible), np.sort(decision.feasible)):
            raise PluginError("extenders were not asked about the nodes that fit here")
        refused_by = tuple(sorted(failure.unschedulable_plugins)) if failure is not None else ()
        found = agreement(mine, self.profile, node, refused_by=refused_by)
        self.tally.add(cycle.pod.key, found, self._now())
        if self._series is not None:
            self._series.labels(self.profile.name, str(found.verdict)).inc()

    def _decide(self, cycle: Cycle, running: Decision) -> Decision:
        everything = running.percentage is None
        algorithm = Algorithm(cycle.state, percentage_of_nodes_to_score=self._nodes, all_nodes=everything)
        algorithm.next_start = running.start
        twin = Cycle(cycle.pod, cycle.state, self.profile.name)
        twin.extenders = cycle.extenders.replay()
        begun: list[Decision] = []
        with suppress(FitError):
            algorithm.decide(self.profile, cycle.pod, cycle=twin, observe=begun.append)
        return begun[0]
