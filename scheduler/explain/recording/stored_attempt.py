"""The stored form of one scheduling attempt."""

from __future__ import annotations

from operator import attrgetter
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.times import format_time
from scheduler.explain.decision_view import ERROR, SCHEDULED, UNSCHEDULABLE, of_picture
from scheduler.explain.record import ReservationRecord, post_filter_record
from scheduler.explain.views import Decision, Step, Summary
from scheduler.framework.explain.interface import VolumePlanner
from scheduler.framework.plugin_metrics import PERMIT
from scheduler.framework.status import Code

if TYPE_CHECKING:
    from scheduler.cycle.journal import Attempted
    from scheduler.explain.record import PostFilterRecord
    from scheduler.explain.recording.stored_nodes import Details

FORGOTTEN: Final = "nodes and scores were dropped to stay within the memory limit"

_RECORD_BYTES: Final = 1400
"""The measured size in bytes of a record, its trace and its pod's queue history."""
_EVICTION_BYTES: Final = 200
_VICTIM_BYTES: Final = 80


class Record:
    """One stored attempt.

    `details` is None if the attempt ended before evaluating nodes, or if they were dropped to save memory (`shed`).
    `bytes` is the record's size without its details.
    """

    __slots__ = (
        "attempt",
        "bytes",
        "details",
        "evaluated",
        "failure",
        "feasible",
        "history",
        "id",
        "name",
        "namespace",
        "node",
        "nodes",
        "nominated_node",
        "nominated_path",
        "post_filter",
        "profile",
        "reserved",
        "seconds",
        "shed",
        "skipped_filters",
        "skipped_scores",
        "time",
        "trace",
        "uid",
    )

    def __init__(self, number: int, now: float, attempt: Attempted, details: Details | None) -> None:
        profile, cycle, entry, decision, failure, node, seconds = attempt
        pod, trace = cycle.pod, cycle.trace
        assert trace is not None
        self.id = number
        self.time = now - seconds
        self.namespace = pod.namespace
        self.name = pod.name
        self.uid = pod.uid
        self.profile = profile.name
        self.attempt = entry.attempts
        self.node = node
        self.failure = failure
        self.nominated_node = failure.nominated_node if failure is not None else ""
        self.nodes = len(cycle.state.nodes)
        self.seconds = seconds
        self.trace = trace
        self.history = entry.history
        self.details = details
        self.shed = False
        self.reserved: ReservationRecord | None = None
        self.post_filter: PostFilterRecord | None = None
        if decision is None:
            self.evaluated = self.feasible = 0
            self.nominated_path = False
            self.skipped_filters = self.skipped_scores = _NO_PLUGINS
        else:
            self.evaluated = decision.evaluated
            self.feasible = len(decision.feasible)
            self.nominated_path = decision.nominated
            self.skipped_filters = decision.pre_filter.skipped
            self.skipped_scores = decision.pre_score_skipped
        self.bytes = _RECORD_BYTES
        if failure is not None:
            self.bytes += len(failure.message)
        if cycle.post_filter is not None:
            self.post_filter = post_filter_record(cycle.post_filter)
            self.bytes += _size_of(self.post_filter)
        if cycle.shape.volumes is not None and node:
            self.reserved = _reserved(attempt)

    @property
    def key(self) -> tuple[str, str]:
        """The pod's namespace and name."""
        return self.namespace, self.name

    @property
    def result(self) -> str:
        """The result so far; the binding cycle may still be in flight."""
        if self.failure is not None:
            return UNSCHEDULABLE if self.failure.rejected else ERROR
        failure = self.trace.failure
        if failure is None:
            return SCHEDULED
        return UNSCHEDULABLE if failure[0] else ERROR

    @property
    def message(self) -> str:
        """The failure message, or "" if the attempt has not failed."""
        if self.failure is not None:
            return self.failure.message
        return self.trace.failure[1] if self.trace.failure is not None else ""

    def was_rejected_by(self, plugin: str) -> bool:
        """Return whether this plugin rejected the pod."""
        failure = self.failure
        if failure is None:
            return any(key[1] == plugin and key[3] for key, _ in self.trace.steps())
        return plugin in failure.unschedulable_plugins or plugin in failure.pending_plugins

    def summary(self) -> Summary:
        """Return the attempt's summary."""
        return Summary(
            id=self.id,
            time=format_time(self.time),
            pod=f"{self.namespace}/{self.name}",
            uid=self.uid,
            profile=self.profile,
            attempt=self.attempt,
            result=self.result,
            node=self.node,
            nominated_node=self.nominated_node or "",
            message=self.message,
            nodes=self.nodes,
            evaluated=self.evaluated,
            feasible=self.feasible,
            seconds=self.seconds,
        )

    def view(self) -> Decision:
        """Return the attempt's full view."""
        summary = self.summary()
        nodes = Decision(summary=summary) if self.details is None else of_picture(self.details.restore(), summary)
        return replace(
            nodes,
            nominated_path=self.nominated_path,
            skipped_filters=tuple(sorted(self.skipped_filters)),
            skipped_scores=tuple(sorted(self.skipped_scores)),
            post_filter=self.post_filter,
            reserved=self.reserved,
            steps=tuple(
                Step(
                    point=point,
                    plugin=plugin,
                    seconds=seconds,
                    code=str(code),
                    error=error,
                    timeouts=self.trace.waits if point == PERMIT else {},
                )
                for (point, plugin, code, error), seconds in self.trace.steps()
            ),
            under_way=not self.trace.ended,
            incomplete=FORGOTTEN if self.shed else "",
        )


_NO_PLUGINS: Final[frozenset[str]] = frozenset()
_get_victims: Final = attrgetter("victims")


def _size_of(post_filter: PostFilterRecord | None) -> int:
    if post_filter is None:
        return 0
    evictions = (*post_filter.candidates, *post_filter.ties)
    victims = sum(map(len, map(_get_victims, evictions)))
    return (
        len(post_filter.message)
        + _EVICTION_BYTES * len(evictions)
        + _VICTIM_BYTES * (victims + len(post_filter.victims))
    )


def _reserved(attempt: Attempted) -> ReservationRecord | None:
    """Return the pod's volume reservation, or None if the attempt failed."""
    volumes: dict[str, str] = {}
    for plugin in attempt.profile.reserve:
        if isinstance(plugin, VolumePlanner):
            volumes |= plugin.planned(attempt.cycle, attempt.node)
    if attempt.failure is not None:
        return None
    return ReservationRecord(str(Code.SUCCESS), volumes=volumes)
