"""Measured load, in one form for all sources."""

from __future__ import annotations

import logging
import math
from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.sdk.background import Feed

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

log = logging.getLogger(__name__)

MAX_AGE: Final = 300.0
"""Seconds after which a measurement is no longer used."""


class Load(NamedTuple):
    """One node's load in percent. A mean is NaN if the resource was not measured.

    `cpu_level` is what TargetLoadPacking reads. It differs from `cpu_mean` only if a load-watcher reports several.
    """

    cpu_level: float = math.nan
    cpu_mean: float = math.nan
    memory_mean: float = math.nan
    cpu_deviation: float = 0.0
    memory_deviation: float = 0.0


class Report(NamedTuple):
    """The load by node name, up to the time `end` (seconds since the epoch).

    With `absolute`, the values are milli-CPU and bytes, and become percentages of each node's capacity.
    """

    nodes: Mapping[str, Load]
    end: float
    absolute: bool = False


class LoadFeed(Feed[Report]):
    """A source of reports."""

    def expired(self, value: Report, now: float) -> bool:
        """Return whether the report is older than `MAX_AGE`."""
        return now - value.end > MAX_AGE

    def log_skipped(self, problems: Sequence[str]) -> None:
        """Log the measurements that were left out of a report."""
        if problems:
            log.warning("%s: skipped %d of its measurements, such as: %s", self.name, len(problems), problems[0])
