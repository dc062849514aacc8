"""Records events in the name of the Volcano profile."""

from __future__ import annotations

from typing import TYPE_CHECKING, cast

from scheduler.client.events import truncate_note

if TYPE_CHECKING:
    from scheduler.api.meta import ObjectReference
    from scheduler.client.events import EventRecorder
    from scheduler.framework.handle import Handle


class Events:
    """Records events so that only those with the same text count as repeats."""

    def __init__(self, handle: Handle, name: str) -> None:
        self._recorders = handle.recorders
        self._name = name

    def record(self, regarding: ObjectReference, type_: str, reason: str, message: str) -> None:
        """Record a Normal or Warning event, without waiting."""
        recorder, note = cast("EventRecorder", self._recorders[self._name]), truncate_note(message)
        recorder.record(regarding, type=type_, reason=reason, action="Scheduling", note=note, version=note)
