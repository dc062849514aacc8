"""Records filter durations by resulting status."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING

import numpy as np

from scheduler.framework.codes import codes_in
from scheduler.framework.plugin_metrics import FILTER
from scheduler.framework.status import Code

if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import ParamSpec

    from scheduler.framework.diagnosis import Codes, Rejections
    from scheduler.framework.interface import FilterPlugin

    P = ParamSpec("P")


def call_filter(
    rejections: Rejections,
    plugin: FilterPlugin,
    call: Callable[P, Codes | None],
    *args: P.args,
    **kwargs: P.kwargs,
) -> Codes | None:
    """Call a filter, and time it if the cycle is sampled.

    kube-scheduler times each node. Here the total is split among the statuses by node count, excluding nodes that an
    earlier filter rejected.
    """
    recorder = rejections.cycle.recorder
    if recorder is None or not rejections.cycle.sampled:
        return call(*args, **kwargs)
    start = time.perf_counter()
    try:
        codes = call(*args, **kwargs)
    except BaseException:
        recorder.plugin(FILTER, plugin.name, Code.ERROR, time.perf_counter() - start)
        raise
    seconds = time.perf_counter() - start
    nodes = nodes_by_status(rejections, plugin, codes)
    for code, number in nodes.items():
        recorder.plugin(FILTER, plugin.name, code, seconds * number / sum(nodes.values()))
    return codes


def nodes_by_status(rejections: Rejections, plugin: FilterPlugin, codes: Codes | None) -> dict[Code, int]:
    """Count the nodes that passed the earlier filters, by this filter's status."""
    left = rejections.evaluated & rejections.live
    for other, earlier in rejections.verdicts:
        if other is plugin:
            break
        left &= earlier == 0
    found: dict[Code, int] = {}
    if codes is None:
        number = int(np.count_nonzero(left))
        return {Code.SUCCESS: number} if number else found
    verdicts = codes[left]
    passed = len(verdicts) - int(np.count_nonzero(verdicts))
    if passed:
        found[Code.SUCCESS] = passed
    for verdict in codes_in(verdicts):
        code = plugin.status(rejections.cycle, verdict).code
        found[code] = found.get(code, 0) + int(np.count_nonzero(verdicts == verdict))
    return found
