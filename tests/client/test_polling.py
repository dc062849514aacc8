import asyncio
from dataclasses import dataclass

import pytest

from scheduler.client import polling
from scheduler.client.feeds import Feed, FeedError
from scheduler.client.polling import EXPIRED, NOT_FETCHED, Polls
from scheduler.client.supervise import Supervisor
from scheduler.metrics.exposition import render
from scheduler.metrics.scheduler_metrics import SchedulerMetrics


@dataclass(frozen=True)
class Named(Feed):
    name: str = ""

    async def fetch(self, api):
        return self.name


class Scripted(Feed):
    """Each fetch waits for the test to supply a value or an exception."""

    name = "script"
    period = retry = 0

    def __init__(self):
        self.results = asyncio.Queue()
        self.fetching = False
        self.too_old = None

    async def fetch(self, api):
        self.fetching = True
        try:
            result = await self.results.get()
        finally:
            self.fetching = False
        if isinstance(result, Exception):
            raise result
        return result

    def expired(self, value, now):
        return value == self.too_old


class Rig:
    def __init__(self, eventually):
        self.polls, self.feed, self.supervisor, self.metrics = Polls(), Scripted(), Supervisor(), SchedulerMetrics()
        self.poll = self.polls.of(self.feed)
        self.active = [self.poll]
        self.deferred = None
        self.eventually = eventually
        self.polls.start(None, self.supervisor, self.metrics, active=lambda: self.active, between_attempts=self.call)

    def call(self, function, *args):
        if self.deferred is None:
            function(*args)
        else:
            self.deferred.append(lambda: function(*args))

    async def after(self, result):
        version = self.poll.version
        self.feed.results.put_nowait(result)
        await self.eventually(lambda: self.poll.version > version)
        return self.poll.value, self.poll.error


@pytest.fixture
async def rig(eventually, monkeypatch):
    monkeypatch.setattr(polling, "_RESCAN", 0.001)
    made = Rig(eventually)
    yield made
    assert made.supervisor.running
    assert await made.supervisor.stop() == ()
    assert not made.feed.fetching


def test_equal_feeds_share_a_poll_that_is_idle_before_the_start():
    polls = Polls()
    poll = polls.of(Named("a"))
    assert poll is polls.of(Named("a")) is not polls.of(Named("b"))
    assert (poll.live, poll.value, poll.error) == (False, None, NOT_FETCHED)


async def test_the_last_value_outlasts_failures_until_it_expires(rig, caplog):
    assert await rig.after(1) == (1, "")
    assert await rig.after(FeedError("down")) == await rig.after(FeedError("down")) == (1, "down")
    rig.feed.too_old = 1
    assert await rig.after(FeedError("down")) == (None, "down")
    assert await rig.after(1) == (None, EXPIRED)
    assert await rig.after(2) == (2, "")
    assert [record.message for record in caplog.records if record.levelname == "WARNING"][:2] == [
        "script: down; scheduling continues with its last data",
        "script: down; scheduling continues without its data",
    ]
    assert b'berth_feed_errors_total{feed="script"} 4\n' in render(rig.metrics.registry)


async def test_the_text_of_an_unexpected_exception_is_not_shown(rig, caplog):
    assert await rig.after(KeyError("hunter2")) == (None, "unexpected KeyError")
    assert "hunter2" not in caplog.text


async def test_a_fetch_that_hangs_fails(rig):
    await rig.after(1)
    rig.feed.timeout = 0.001
    await rig.after(2)
    await rig.eventually(lambda: rig.poll.error == "no response within 0.001 s")
    assert rig.poll.value == 2


async def test_a_result_waits_for_the_end_of_an_attempt(rig):
    rig.deferred = []
    rig.feed.results.put_nowait(1)
    await rig.eventually(lambda: rig.deferred)
    assert rig.poll.value is None
    rig.deferred[0]()
    assert rig.poll.value == 1


async def test_a_poll_ends_with_its_plugin(rig):
    await rig.after(1)
    rig.active = []
    await rig.eventually(lambda: not rig.feed.fetching and rig.poll.value is None)
    assert rig.poll.error == NOT_FETCHED


async def test_a_kept_poll_runs_while_its_owner_exists(rig):
    owner, poll = Scripted(), rig.polls.of(Named("kept"))
    rig.polls.keep(owner, [poll])
    await rig.eventually(lambda: poll.value == "kept")
    del owner
    await rig.eventually(lambda: poll.value is None)


async def test_ready_waits_for_the_first_result_but_not_forever(rig, caplog):
    await rig.polls.ready(within=0.001)
    assert "scheduling starts without the missing data" in caplog.text
    rig.feed.results.put_nowait(FeedError("down"))
    await rig.polls.ready(within=100)
    assert rig.poll.error == "down"
