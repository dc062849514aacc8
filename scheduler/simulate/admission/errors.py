"""The ways in which creating an object can fail."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from scheduler.api.objects import PersistentVolumeClaim, Pod


class AdmissionError(ValueError):
    """Invalid input: the message names the pod or claim and its field."""

    def __init__(self, pod: Pod | PersistentVolumeClaim, field: str, detail: str) -> None:
        meta = pod.metadata
        super().__init__(f"{type(pod).__name__} {meta.namespace or 'default'}/{meta.name}: {field}: {detail}")
        self.pod = pod
        self.reason = f"{field}: {detail}"


class Rejection(NamedTuple):
    """The API server's message for an object that it does not create, and the step that rejected it."""

    message: str
    step: str


class ForbiddenError(Exception):
    """Raised by a step that rejects a valid object."""

    def __init__(self, step: str, message: str) -> None:
        super().__init__(message)
        self.rejection = Rejection(message, step)
