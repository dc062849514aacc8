"""Fetches the feeds of the enabled plugins in the background."""

from __future__ import annotations

import asyncio
import logging
import time
import weakref
from typing import TYPE_CHECKING, Any, Final, Generic, TypeVar

from scheduler.client.errors import ApiError, TransportError
from scheduler.client.feeds import ApiReader, FeedError
from scheduler.metrics.on_demand import counter, gauge

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    from scheduler.client.feeds import Feed, Requester
    from scheduler.client.supervise import Supervisor
    from scheduler.metrics.scheduler_metrics import SchedulerMetrics

log = logging.getLogger(__name__)

T = TypeVar("T")

NOT_FETCHED: Final = "not fetched yet"
EXPIRED: Final = "its data is out of date"
_RESCAN: Final = 1.0
"""Seconds after which a reload starts and stops polls."""


class Poll(Generic[T]):
    """The latest result of a feed. It does not change during a scheduling attempt.

    - `value`: the last data that was fetched, or None if there is none or it has expired.
    - `error`: why the last fetch failed, or "".
    - `version`: increases with each fetch. Return it from `epoch` if results are cached.
    """

    def __init__(self, feed: Feed[T], owner: Polls) -> None:
        self.feed = feed
        self.value: T | None = None
        self.error = NOT_FETCHED
        self.version = 0
        self._owner = owner

    @property
    def live(self) -> bool:
        """Whether the feed is fetched at all. It is not in a simulation, which has `Feed.inputs` instead."""
        return self._owner.live

    def publish(self, value: T | None, error: str = "") -> None:
        """Replace the result."""
        self.value, self.error = value, error
        self.version += 1


class Polls:
    """The polls of one scheduler. Nothing is fetched before `start`, which only a process on a real cluster calls."""

    def __init__(self) -> None:
        self.live = False
        self.created = time.time()
        self._polls: weakref.WeakValueDictionary[Feed[Any], Poll[Any]] = weakref.WeakValueDictionary()
        self._kept: weakref.WeakKeyDictionary[object, tuple[Poll[Any], ...]] = weakref.WeakKeyDictionary()
        self._active: Callable[[], Iterable[Poll[Any]]] = tuple
        self._fetched = asyncio.Event()

    def of(self, feed: Feed[T]) -> Poll[T]:
        """Return a feed's poll. It runs while an enabled plugin has it in `Plugin.polls`."""
        return self._polls.setdefault(feed, Poll(feed, self))

    def keep(self, owner: object, polls: Iterable[Poll[Any]]) -> None:
        """Also run these polls for as long as `owner` exists, such as a shadow profile."""
        self._kept[owner] = tuple(polls)

    def start(
        self,
        session: Requester,
        supervisor: Supervisor,
        metrics: SchedulerMetrics,
        *,
        active: Callable[[], Iterable[Poll[Any]]],
        between_attempts: Callable[..., object],
    ) -> None:
        """Run the polls that `active` returns until the supervisor stops.

        `between_attempts(function, *args)` makes a call as soon as no attempt is in progress.
        """
        self.live, self._active = True, active
        supervisor.start(self._run(ApiReader(session), metrics, between_attempts), "polls of plugins")

    async def ready(self, within: float = 3.0) -> None:
        """Wait for the first result of each poll, but at most `within` seconds."""
        try:
            async with asyncio.timeout(within):
                while any(poll.error == NOT_FETCHED for poll in self._wanted()):
                    self._fetched.clear()
                    await self._fetched.wait()
        except TimeoutError:
            log.warning("Timed out waiting for the plugins' first fetch; scheduling starts without the missing data")

    def _wanted(self) -> set[Poll[Any]]:
        return set(self._active()).union(*self._kept.values())

    async def _run(self, api: ApiReader, metrics: SchedulerMetrics, call: Callable[..., object]) -> None:
        tasks: dict[Poll[Any], asyncio.Task[None]] = {}
        async with asyncio.TaskGroup() as group:
            while True:
                wanted = self._wanted()
                for poll in tasks.keys() - wanted:
                    tasks.pop(poll).cancel()
                    call(poll.publish, None, NOT_FETCHED)
                for poll in wanted - tasks.keys():
                    tasks[poll] = group.create_task(self._repeat(poll, api, metrics, call), name=poll.feed.name)
                await asyncio.sleep(_RESCAN)

    async def _repeat(
        self, poll: Poll[T], api: ApiReader, metrics: SchedulerMetrics, call: Callable[..., object]
    ) -> None:
        feed = poll.feed
        errors = counter(metrics, "berth_feed_errors_total", "Number of failed fetches of a plugin's data.", "feed")
        failures = errors.labels(feed.name)
        success = gauge(
            metrics, "berth_feed_last_success_timestamp_seconds", "When a plugin's data was last fetched.", "feed"
        ).labels(feed.name)
        value: T | None = None
        reported: tuple[str, bool] | None = None
        while True:
            result = await _attempt(feed, api, value)
            value, error = result
            if error:
                failures.inc()
            else:
                success.set(time.time())
            if reported != (error, value is None):
                reported = error, value is None
                _report(feed.name, error, has_value=value is not None)
            call(poll.publish, value, error)
            self._fetched.set()
            await asyncio.sleep(feed.retry if error else feed.period)


async def _attempt(feed: Feed[T], api: ApiReader, value: T | None) -> tuple[T | None, str]:
    """Fetch once. Return the data to use, which is the previous `value` after a failure, and the error."""
    error = ""
    try:
        async with asyncio.timeout(feed.timeout):
            value = await feed.fetch(api)
    except TimeoutError:
        error = f"no response within {feed.timeout:g} s"
    except (FeedError, ApiError, TransportError) as exc:
        error = str(exc) or type(exc).__name__
    except Exception as exc:  # A plugin's bug must not end the process. Its text might hold a secret.
        error = f"unexpected {type(exc).__name__}"
    try:
        if value is not None and feed.expired(value, time.time()):
            return None, error or EXPIRED
    except Exception as exc:
        return None, f"unexpected {type(exc).__name__}"
    return value, error


def _report(name: str, error: str, *, has_value: bool) -> None:
    if error:
        effect = "with its last data" if has_value else "without its data"
        log.warning("%s: %s; scheduling continues %s", name, error, effect)
    else:
        log.info("Fetching from %s", name)
