"""Suspends synchronous code so that the event loop can run.

Plugins and the scheduling cycle are plain functions. `run_suspendable` runs such a function in a greenlet on the event
loop's thread, and `wait_for` and `checkpoint` switch back to the loop from any depth of it. Elsewhere, as in a
simulation, `wait_for` blocks and `checkpoint` does nothing, so the same code works in both settings.
"""

from __future__ import annotations

import asyncio
import math
import threading
import time
from typing import TYPE_CHECKING, Any, Final, TypeVar, cast

from greenlet import getcurrent, greenlet

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator
    from concurrent.futures import Future

T = TypeVar("T")

_CHECKPOINT_INTERVAL: Final = 0.01
"""Seconds that suspendable code runs before a checkpoint yields."""
_PAUSE_SHARE: Final = 0.25
_MAX_PAUSE: Final = 0.5
_LONG_RUN: Final = 0.1


_idle = threading.local()
"""Holds each thread's idle greenlet. Starting a new one maps a frame stack, which is too slow to do for every pod."""


class _Suspendable(greenlet):
    """A greenlet that runs one function after another. `function` is None while it is idle."""

    function: Callable[[], object] | None = None
    resumed_at = 0.0

    def __init__(self) -> None:
        super().__init__(self._serve)

    def is_busy(self) -> bool:
        return self.function is not None

    def suspend(self, value: object) -> None:
        assert self.parent is not None
        self.parent.switch(value)

    def _serve(self) -> None:
        while self.function is not None:
            result, self.function = self.function(), None
            self.suspend(result)


def wait_for(future: Future[T]) -> T:
    """Return the result of a `concurrent.futures.Future`, letting the event loop run until it is done."""
    current = getcurrent()
    if isinstance(current, _Suspendable) and not future.done():
        current.suspend(future)
    return future.result()


def checkpoint() -> None:
    """Let the event loop run if the caller has used up its time slice. Call it regularly in a long search."""
    current = getcurrent()
    if isinstance(current, _Suspendable) and time.perf_counter() - current.resumed_at >= _CHECKPOINT_INTERVAL:
        current.suspend(None)


def with_checkpoints(items: Iterable[T]) -> Iterator[T]:
    """Iterate with a checkpoint between the items. A single item is therefore never interrupted."""
    for index, item in enumerate(items):
        if index:
            checkpoint()
        yield item


async def run_suspendable(function: Callable[[], T], on_suspend: Callable[[], None]) -> T:
    """Call `function`, yield to the event loop, and return the result. `on_suspend` is called before each suspension.

    Cancellation is raised inside `function`, at the point where it is suspended. Checkpoints then do nothing.
    """
    child: _Suspendable = vars(_idle).pop("greenlet", None) or _Suspendable()
    child.parent, child.function = getcurrent(), function
    child.gr_context = getcurrent().gr_context
    child.resumed_at = time.perf_counter()
    value = child.switch()
    while child.is_busy():
        on_suspend()
        try:
            await (yield_after(time.perf_counter() - child.resumed_at) if value is None else _finished(value))
        except asyncio.CancelledError as exc:
            child.resumed_at = math.inf  # nothing would resume it
            child.throw(exc)
            raise
        child.resumed_at = time.perf_counter()
        value = child.switch()
    _idle.greenlet = child
    await yield_after(time.perf_counter() - child.resumed_at)
    return cast("T", value)


async def yield_after(seconds: float) -> None:
    """Yield to tasks that were kept waiting for `seconds`.

    A lease renewal or a probe takes several loop iterations. If they got only one between two slow plugin calls, they
    would time out, so a long wait is followed by a proportional pause.
    """
    await asyncio.sleep(min(seconds * _PAUSE_SHARE, _MAX_PAUSE) if seconds >= _LONG_RUN else 0)


async def _finished(future: Future[Any]) -> None:
    """Wait until `future` is done, without consuming its exception or cancelling it."""
    loop, done = asyncio.get_running_loop(), asyncio.Event()
    future.add_done_callback(lambda _: loop.is_closed() or loop.call_soon_threadsafe(done.set))
    await done.wait()
