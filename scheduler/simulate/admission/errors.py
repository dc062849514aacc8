"""The ways in which creating an object can fail."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from scheduler.api.resources import resource_of

if TYPE_CHECKING:
    from scheduler.api.objects import PersistentVolumeClaim, Pod
    from scheduler.api.resources import CustomObject


class AdmissionError(ValueError):
    """Invalid input: the message names the pod or claim and its field."""

    def __init__(self, pod: Pod | PersistentVolumeClaim | CustomObject, field: str, detail: str) -> None:
        meta = pod.metadata
        super().__init__(f"{resource_of(type(pod)).kind} {meta.namespace or 'default'}/{meta.name}: {field}: {detail}")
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
