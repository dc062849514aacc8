"""The DefaultPreemption plugin (pkg/scheduler/framework/plugins/defaultpreemption/default_preemption.go)."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import numpy as np
import numpy.typing as npt

from scheduler.config.args.default_preemption import DefaultPreemptionArgs
from scheduler.framework import names
from scheduler.framework.events import ActionType, EventHint, EventResource, QueueingHint
from scheduler.framework.interface import EnqueueExtensions, PreEnqueuePlugin
from scheduler.framework.status import Status, unresolvable
from scheduler.plugins.defaultpreemption import messages
from scheduler.plugins.defaultpreemption.backoff import PreemptionBackoff
from scheduler.plugins.defaultpreemption.candidates import DryRun, candidates_wanted
from scheduler.plugins.defaultpreemption.eligibility import why_not_eligible
from scheduler.plugins.defaultpreemption.executor import Executor
from scheduler.plugins.defaultpreemption.orders import KnownOrders
from scheduler.plugins.defaultpreemption.preemptor import Preemptor

if TYPE_CHECKING:
    from collections.abc import Sequence
    from collections.abc import Set as AbstractSet

    from scheduler.cache.pods import PodInfo
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.diagnosis import Rejections
    from scheduler.framework.handle import Handle

Rows = npt.NDArray[np.intp]

_GATE = "SchedulerAsyncPreemption"
_HELD: Final = unresolvable(messages.WAITING)


class DefaultPreemption(Preemptor, PreEnqueuePlugin, EnqueueExtensions):
    """Makes room for a pod by evicting the fewest and least important pods of lower priority."""

    name = names.DEFAULT_PREEMPTION
    hints_see_labels = False

    def __init__(self, args: DefaultPreemptionArgs, handle: Handle) -> None:
        self._args = args
        self._orders = KnownOrders(handle.state)
        self._asynchronous = handle.feature_enabled(_GATE)
        super().__init__(handle, Executor(handle, asynchronous=self._asynchronous), PreemptionBackoff(handle))

    # preemption

    def _why_not_eligible(self, cycle: Cycle, rejections: Rejections) -> str:
        return why_not_eligible(cycle, rejections)

    def _dry_run(self, cycle: Cycle, rejections: Rejections, rows: Rows, now: float) -> DryRun:
        dry_run = DryRun(cycle, rejections, self._budgets.current(), now, self._orders)
        dry_run.run(rows, candidates_wanted(self._args, len(rows)))
        return dry_run

    def _message(self, text: str) -> str:
        return messages.prefixed(text)

    # gating

    def pre_enqueue(self, pod: PodInfo) -> Status | None:
        """Gate a preemptor until its victims are deleted."""
        return _HELD if self._executor.holds(pod.uid) else None

    def ungated_pods(self, held: AbstractSet[str]) -> AbstractSet[str]:
        """Return the UIDs in `held` that are no longer gated, so that a deletion need not recheck every preemptor."""
        return held - self._executor.held()

    def events_to_register(self) -> Sequence[EventHint]:
        """Register for deletions of assigned pods, which may ungate a preemptor, if preemption is asynchronous."""
        if not self._asynchronous:
            return []
        return [EventHint(EventResource.ASSIGNED_POD, ActionType.DELETE, self.after_pod_deletion)]

    def after_pod_deletion(self, pod: PodInfo, old: PodInfo, new: PodInfo | None) -> QueueingHint:
        """Always skip: the plugins that rejected the pod decide whether to requeue it."""
        del pod, old, new
        return QueueingHint.SKIP


def make(args: Any, handle: Handle) -> DefaultPreemption:
    """Create the plugin. If `args` is None, use the defaults."""
    return DefaultPreemption(args if args is not None else DefaultPreemptionArgs(), handle)
