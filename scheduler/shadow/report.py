"""Aggregates observations: counts, the plugins that cause differences, latencies and recent differences."""

from __future__ import annotations

import enum
from collections import Counter, deque
from collections.abc import Mapping  # noqa: TC003 - msgspec resolves annotations at run time
from typing import TYPE_CHECKING, Final

import msgspec
import numpy as np

from scheduler.explain.agreement import Agreement  # noqa: TC001 - msgspec resolves annotations at run time

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

_MAX_DURATIONS: Final = 100_000
"""The number of most recent durations from which percentiles are computed."""


class Outcome(enum.StrEnum):
    """The result of comparing an observed decision with Berth's.

    - Agreed: the chosen node is among the best, or neither scheduler found a node.
    - OtherOrder: they agree once overlapping binds are counted in an order that the queue allows.
    - Sampled: the chosen node is the best in a node sample that the other scheduler could have used.
    - Different: none of the above.
    """

    AGREED = "Agreed"
    OTHER_ORDER = "OtherOrder"
    SAMPLED = "Sampled"
    DIFFERENT = "Different"


class Observation(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True, rename="camel"):
    """One decision of the other scheduler. `time` is in seconds since the epoch.

    `detail` describes the assumptions behind an OtherOrder or Sampled outcome. `observed_seconds` is the time from
    seeing the pod pending to seeing its bind or rejection. `decision_seconds` is the duration of Berth's decision.
    """

    time: float
    pod: str
    node: str
    scheduler: str
    outcome: Outcome
    agreement: Agreement
    detail: str = ""
    observed_seconds: float = 0.0
    decision_seconds: float = 0.0

    def __str__(self) -> str:
        """Describe the observation in one sentence."""
        text = f"{self.pod}: {self.agreement}"
        return f"{text} ({self.detail})" if self.detail else text


class Percentiles(msgspec.Struct, frozen=True):
    """Percentiles of `count` durations, in seconds."""

    count: int = 0
    p50: float = 0.0
    p90: float = 0.0
    p99: float = 0.0
    max: float = 0.0


class Report(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True, rename="camel"):
    """The summary of all observations. `outcomes` counts the decisions by outcome.

    `exact_agreement` is the share of Agreed decisions, from 0 to 1, or None if there are no decisions. `agreement` also
    includes OtherOrder and Sampled, which rest on assumptions. `version_warning` is set if there is version skew.

    `placed` counts the decisions in which the other scheduler found a node, and `refused` those in which it did not.
    `behind` counts the differences by the plugins that cause them. `skipped` counts the pods that were bound before
    they were seen pending, and `failed` the decisions that could not be compared.
    """

    schedulers: tuple[str, ...]
    observed: int
    placed: int
    refused: int
    outcomes: Mapping[str, int]
    exact_agreement: float | None = None
    agreement: float
    behind: Mapping[str, int] = {}
    observed_latency: Percentiles = Percentiles()
    decision_time: Percentiles = Percentiles()
    skipped: int = 0
    failed: int = 0
    differences: tuple[Observation, ...] = ()
    cluster_version: str = ""
    version_warning: str = ""


class Tally:
    """Counts observations, calls `on_add` for each, and stores the last `differences` that differ."""

    def __init__(
        self,
        schedulers: Iterable[str],
        *,
        differences: int = 20,
        on_add: Callable[[Observation], None] | None = None,
    ) -> None:
        self.skipped = 0
        self.failed = 0
        self._schedulers = tuple(schedulers)
        self._outcomes: Counter[Outcome] = Counter()
        self._placed = 0
        self._behind: Counter[str] = Counter()
        self._observed_seconds: deque[float] = deque(maxlen=_MAX_DURATIONS)
        self._decision_seconds: deque[float] = deque(maxlen=_MAX_DURATIONS)
        self._differences: deque[Observation] = deque(maxlen=differences)
        self._on_add = on_add

    @property
    def observed(self) -> int:
        """The number of decisions that have an outcome."""
        return self._outcomes.total()

    def add(self, observation: Observation) -> None:
        """Count an observation."""
        self._outcomes[observation.outcome] += 1
        if observation.node:
            self._placed += 1
            self._observed_seconds.append(observation.observed_seconds)
        self._decision_seconds.append(observation.decision_seconds)
        if observation.outcome is Outcome.DIFFERENT:
            self._behind.update(observation.agreement.behind)
            self._differences.append(observation)
        if self._on_add is not None:
            self._on_add(observation)

    def report(self) -> Report:
        """Return the report of all observations so far."""
        observed = self.observed
        different = self._outcomes[Outcome.DIFFERENT]
        return Report(
            schedulers=self._schedulers,
            observed=observed,
            placed=self._placed,
            refused=observed - self._placed,
            outcomes={str(outcome): self._outcomes[outcome] for outcome in Outcome},
            exact_agreement=self._outcomes[Outcome.AGREED] / observed if observed else None,
            agreement=(observed - different) / observed if observed else 0.0,
            behind=dict(self._behind.most_common()),
            observed_latency=_percentiles(self._observed_seconds),
            decision_time=_percentiles(self._decision_seconds),
            skipped=self.skipped,
            failed=self.failed,
            differences=tuple(self._differences),
        )


def _percentiles(seconds: deque[float]) -> Percentiles:
    if not seconds:
        return Percentiles()
    p50, p90, p99, maximum = np.percentile(np.array(seconds), [50, 90, 99, 100]).tolist()
    return Percentiles(len(seconds), p50, p90, p99, maximum)
