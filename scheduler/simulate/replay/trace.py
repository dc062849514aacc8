"""The workload of a replay: pods with arrival times and durations."""

from __future__ import annotations

import math
from collections import Counter
from operator import attrgetter
from typing import TYPE_CHECKING

import msgspec

from scheduler.api.objects import Pod  # noqa: TC001 - msgspec resolves annotations at run time

if TYPE_CHECKING:
    from collections.abc import Iterable


class Arrival(msgspec.Struct, gc=False):
    """`count` pods that are created at `time` and run for `duration` (seconds, or infinity).

    Arrivals of equal pods share one `template`. `place` is where that was read.
    """

    time: float
    duration: float
    name: str
    template: Pod
    place: str
    count: int = 1


class Trace:
    """Arrivals in order of time, the first at 0.

    - `pods`: the number of pods.
    - `period`: the seconds until the last arrival or departure if no pod waited. It is the same for every profile.
    - `mix`: one arrival for each template, with the number of pods that have it.
    """

    def __init__(self, arrivals: Iterable[Arrival]) -> None:
        self.arrivals = sorted(arrivals, key=attrgetter("time"))
        first = self.arrivals[0].time
        examples: dict[int, Arrival] = {}
        counts: Counter[int] = Counter()
        for each in self.arrivals:
            each.time -= first
            examples.setdefault(id(each.template), each)
            counts[id(each.template)] += each.count
        self.pods = counts.total()
        self.period = max(each.time + (each.duration if each.duration < math.inf else 0) for each in self.arrivals)
        self.mix = [(example, counts[key]) for key, example in examples.items()]
