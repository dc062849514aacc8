"""Collects the latest decision on each pod for output."""

from __future__ import annotations

import logging
from contextlib import contextmanager
from typing import TYPE_CHECKING, Final

import msgspec
from msgspec.structs import replace

from scheduler.cycle.failure import FailureHandler
from scheduler.explain.record import DecisionRecord, KnownScores, failed, gated, record
from scheduler.explain.views import WhyNot  # noqa: TC001 - msgspec resolves annotations at run time
from scheduler.framework.status import Code, Status

if TYPE_CHECKING:
    from collections.abc import Container, Iterator, Mapping, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.algorithm import Decision
    from scheduler.cycle.outcome import Failure
    from scheduler.queue.entry import QueuedPod
    from scheduler.queue.queue import SchedulingQueue

SCHEDULED: Final = "Scheduled"
UNSCHEDULABLE: Final = "Unschedulable"
GATED: Final = "Gated"
ERROR: Final = "Error"
NOT_CREATED: Final = "NotCreated"
NOT_STARTED: Final = "NotStarted"
"""It has a node, but the kubelet cannot start it."""
EVICTED: Final = "Evicted"
"""It was evicted, and the simulation cannot tell what becomes of its replacement."""
LOST: Final = "Lost"
"""It was evicted or lost its node, and nothing recreates it."""
DELETED: Final = "Deleted"
"""It is gone, and its controller does not need it."""


class AllocatedDevice(msgspec.Struct, frozen=True):
    """A device that a pod got, for a request of a ResourceClaim in the pod's namespace."""

    claim: str
    request: str
    driver: str
    pool: str
    device: str


class PodDecision(msgspec.Struct, frozen=True, kw_only=True):
    """The outcome for one pod ("namespace/name"). `record` has the details, if they were requested.

    `victims` are the pods that any of its attempts preempted, and `nominated_node` is its nominated node, if any.
    `why_not` has the suggestions for a pending pod, if they were computed.
    """

    pod: str
    node: str | None
    status: str
    message: str
    nominated_node: str | None = None
    victims: tuple[str, ...] = ()
    record: DecisionRecord
    why_not: WhyNot | None = None
    devices: tuple[AllocatedDevice, ...] = ()
    """Set by `devices.allocated.with_devices`."""
    pod_group: str = ""
    """The PodGroup of a pending member. Set by `pending_gangs.explain_gangs`."""


class Decisions:
    """The latest decision on each pod, by namespace and name, in decision order.

    Pass `add` as a scheduler's decision hook. `details` keeps each node's verdict and each plugin's score, and requires
    a scheduler that keeps them too.
    """

    def __init__(self, *, details: bool) -> None:
        self.last: dict[tuple[str, str], PodDecision] = {}
        self.outdated: set[tuple[str, str]] = set()
        """The names whose pod was removed since its last attempt, if it had any."""
        self.attempts = 0
        self._details = details
        self._known = KnownScores()

    def add(self, entry: QueuedPod, decision: Decision | None, failure: Failure | None, node: str) -> None:
        """Record a finished attempt."""
        self.attempts += 1
        # A retried pod moves to the end of the order.
        before = self.last.pop(entry.name, None)
        self.outdated.discard(entry.name)
        post_filter = decision.cycle.post_filter if decision is not None else None
        evicted = post_filter.result.victims if post_filter is not None and post_filter.result is not None else ()
        victims = before.victims if before is not None else ()
        victims += tuple(pod.key for pod in evicted if pod.key not in victims)
        nominated = failure.nominated_node if failure is not None else None
        if failure is None and before is not None and victims:
            nominated = before.nominated_node
        details = self._record(decision, failure)
        if before is not None and details.postfilter is None:
            details = replace(details, postfilter=before.record.postfilter)
        self.last[entry.name] = PodDecision(
            pod=entry.pod.key,
            node=node if failure is None else None,
            status=SCHEDULED if failure is None else UNSCHEDULABLE if failure.rejected else ERROR,
            message=f"Successfully assigned {entry.pod.key} to {node}" if failure is None else failure.message,
            nominated_node=nominated or None,
            victims=victims,
            record=details,
        )

    def add_group_preemption(
        self, members: Sequence[QueuedPod], nominations: Mapping[str, str], victims: Sequence[PodInfo]
    ) -> None:
        """Attribute each victim of a group to the first member nominated to its node, or else to the first member."""
        by_node = {nominations[entry.pod.uid]: entry for entry in reversed(members) if entry.pod.uid in nominations}
        for victim in victims:
            entry = by_node.get(victim.node_name, members[0])
            if (decision := self.last.get(entry.name)) is None:  # A replay keeps none for its own pods.
                continue
            evicted = tuple(dict.fromkeys((*decision.victims, victim.key)))
            self.last[entry.name] = replace(decision, victims=evicted, nominated_node=nominations.get(entry.pod.uid))

    def forget(self, name: tuple[str, str]) -> None:
        """Drop the decision on a pod that its controller deleted, unless it was placed by preempting others."""
        if name in self.last and not (self.last[name].node and self.last[name].victims):
            del self.last[name]
        self.outdated.add(name)

    def _record(self, decision: Decision | None, failure: Failure | None) -> DecisionRecord:
        if decision is not None and self._details:
            return record(decision, failure, self._known)
        return failed(failure) if failure is not None else DecisionRecord()


@contextmanager
def unlogged() -> Iterator[None]:
    """Suppress the logging of failed attempts, which the decisions already report."""
    names = (FailureHandler.__module__, "scheduler.cycle.group.binding", "scheduler.plugins.defaultpreemption.backoff")
    loggers = map(logging.getLogger, names)
    before = {logger: logger.disabled for logger in loggers}
    for logger in before:
        logger.disabled = True
    try:
        yield
    finally:
        for logger, disabled in before.items():
            logger.disabled = disabled


def gated_pods(queue: SchedulingQueue, *, leaving_out: Container[tuple[str, str]] = ()) -> list[PodDecision]:
    """Return a decision for each pod that a PreEnqueue plugin gates, sorted by name. These pods had no attempt."""
    held = [entry for entry in queue.pending()["gated"] if entry.name not in leaving_out]
    return [_gated(entry) for entry in sorted(held, key=lambda entry: entry.name)]


def _gated(entry: QueuedPod) -> PodDecision:
    status = Status(Code.UNSCHEDULABLE_AND_UNRESOLVABLE, (entry.last_message,), entry.gating_plugin)
    return PodDecision(pod=entry.pod.key, node=None, status=GATED, message=entry.last_message, record=gated(status))
