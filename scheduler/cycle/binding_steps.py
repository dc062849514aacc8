"""The steps of a binding cycle that wait: on Permit, and for an extender's bind."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING

from scheduler.client.extender.interface import ExtenderError
from scheduler.framework.extenders import EXTENDER
from scheduler.framework.plugin_metrics import BIND
from scheduler.framework.runtime.binding import run_bind
from scheduler.framework.status import Code, error
from scheduler.framework.trace import WAIT_ON_PERMIT

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.framework.cycle import Cycle
    from scheduler.framework.interface import BindPlugin
    from scheduler.framework.status import Status
    from scheduler.framework.trace import Trace
    from scheduler.framework.waiting import WaitingPod, WaitingPods
    from scheduler.metrics.scheduler_metrics import SchedulerMetrics


async def bind_with_extenders(plugins: Sequence[BindPlugin], cycle: Cycle, node: str) -> Status | None:
    """Bind through an extender if one handles the pod, otherwise through the Bind plugins."""
    start = time.perf_counter()
    failure: str | None = None
    binder = EXTENDER
    try:
        binder = await cycle.extenders.bind(node)
        if not binder:
            return await run_bind(plugins, cycle, node)
    except ExtenderError as exc:
        failure = str(exc)
    if cycle.trace is not None:
        code = Code.SUCCESS if failure is None else Code.ERROR
        cycle.trace.step(BIND, time.perf_counter() - start, code, binder, failure or "")
    return None if failure is None else error(failure)


async def wait_on_permit(
    waiting: WaitingPod, pods: WaitingPods, metrics: SchedulerMetrics, trace: Trace | None
) -> Status | None:
    """Return None once the Permit plugins allow a pod, or their rejection. The pod then leaves `pods`."""
    start = time.perf_counter()
    try:
        status = await waiting.wait()
    finally:
        pods.remove(waiting.pod.uid)
    code = Code.SUCCESS if status is None else status.code
    seconds = time.perf_counter() - start
    metrics.permit_wait_duration.labels(str(code)).observe(seconds)
    if trace is not None:
        plugin, message = ("", "") if status is None else (status.plugin, status.message)
        trace.step(WAIT_ON_PERMIT, seconds, code, plugin, message)
    return status
