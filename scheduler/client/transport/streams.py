"""The state of an in-flight HTTP/2 request, and its errors."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    import asyncio
    from collections.abc import Callable

    from scheduler.client.fencing import Permit
    from scheduler.client.transport.http1 import HttpResponse

__all__ = ["Listener", "StaleError", "Stream", "UnprocessedError"]


class UnprocessedError(Exception):
    """The server did not process the request, so it can be retried on another connection."""


class StaleError(Exception):
    """A reused connection turned out to be closed by the server."""


class Listener:
    """A callback with the interface of a response future.

    `heard` is called once, with the response or with None on failure. It must not raise.
    """

    __slots__ = ("_callback",)

    def __init__(self, heard: Callable[[HttpResponse | None], None]) -> None:
        self._callback: Callable[[HttpResponse | None], None] | None = heard

    def done(self) -> bool:
        """Return whether the callback has been called."""
        return self._callback is None

    def set_result(self, answer: HttpResponse) -> None:
        """Call the callback with the response."""
        self._notify(answer)

    def set_exception(self, problem: Exception) -> None:  # noqa: ARG002 (the caller retries to get an error)
        """Call the callback with None."""
        self._notify(None)

    def _notify(self, response: HttpResponse | None) -> None:
        callback, self._callback = self._callback, None
        if callback is not None:
            callback(response)


class Stream:
    """An in-flight request: its partial response and the unsent part of its body."""

    __slots__ = (
        "answer",
        "began_at",
        "deadline",
        "number",
        "permit",
        "pieces",
        "received",
        "retry_after",
        "status",
        "unsent",
        "window",
    )

    def __init__(
        self,
        number: int,
        answer: asyncio.Future[HttpResponse] | Listener,
        began_at: float,
        deadline: float,
        window: int,
    ) -> None:
        self.number = number
        self.answer = answer
        self.began_at = began_at
        self.deadline = deadline
        self.window = window
        self.permit: Permit | None = None
        self.unsent = b""
        self.status = 0
        self.retry_after = ""
        self.pieces: list[bytes] = []
        self.received = 0

    def fail(self, problem: Exception) -> None:
        """Fail the request, unless it has already finished."""
        if not self.answer.done():
            self.answer.set_exception(problem)
