"""Sets up decision records and pod annotations according to the settings."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.app.pod_annotations import Annotator
from scheduler.explain.recording.store import RecordStore

if TYPE_CHECKING:
    from scheduler.app.pod_annotations import PodAnnotations
    from scheduler.assembly.settings import Settings
    from scheduler.client.supervise import Supervisor
    from scheduler.cycle.journal import Journal
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.metrics.scheduler_metrics import SchedulerMetrics


class Recording:
    """The records of one scheduler. If recording is off, `records` is None and no annotations are written."""

    def __init__(self, settings: Settings, writer: PodAnnotations, metrics: SchedulerMetrics) -> None:
        wanted = settings.records > 0 and settings.record_bytes > 0
        self.records = RecordStore(settings.records, settings.record_bytes) if wanted else None
        self._annotator: Annotator | None = None
        if self.records is not None and settings.annotate:
            self._annotator = Annotator(self.records, self.records, writer, metrics.decision_annotations)

    @property
    def journal(self) -> Journal | None:
        """The journal that the scheduler reports each attempt to."""
        return self.records if self._annotator is None else self._annotator

    def watch(self, scheduler: Scheduler) -> None:
        """Attach to a scheduler, to track its pending pods and write annotations only when it is idle."""
        if self.records is not None:
            self.records.watch(scheduler)
        if self._annotator is not None:
            self._annotator.yield_to(lambda: scheduler.queue.ready)

    def start(self, supervisor: Supervisor) -> None:
        """Start writing annotations, if enabled."""
        if self._annotator is not None:
            supervisor.start(self._annotator.run(), "annotations of decisions")
