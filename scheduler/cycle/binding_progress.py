"""The state of a binding cycle in flight."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    import asyncio


class Progress:
    """Whether a binding cycle has nominated its pod, started the bind, and completed it."""

    __slots__ = ("binding", "bound", "nominated")

    def __init__(self) -> None:
        self.nominated = False
        self.binding = False
        self.bound = False


class PreBinding:
    """A running PreBind task. `message` is the reason it was cancelled, or "" if it was not."""

    __slots__ = ("_work", "message")

    def __init__(self, work: asyncio.Task[Any]) -> None:
        self._work = work
        self.message = ""

    def cancel(self, message: str) -> bool:
        if self._work.done():
            return False
        if not self.message:
            self.message = message
            self._work.cancel(message)
        return True
