"""Attempts wait for the status write of a failed attempt, as in kube-scheduler."""

from __future__ import annotations

import asyncio

import pytest

from scheduler.client.memory import MemoryWriter
from scheduler.client.status import StatusPatch
from scheduler.queue.write_barrier import BACKLOG, BYPASS, LONGEST_WAIT
from tests.builders import node, pod
from tests.cycle.rig import Rig

pytestmark = pytest.mark.looptime


@pytest.fixture
def rig():
    rig = Rig()
    rig.put(node("n").capacity(cpu="2", memory="8Gi"), pod("first"))
    return rig


@pytest.mark.parametrize(("takes", "waited", "closes_again"), [(0.01, 0.01, True), (3600, LONGEST_WAIT, False)])
async def test_the_queue_waits_for_a_write_unless_it_is_slow(rig, takes, waited, closes_again):
    clock = asyncio.get_running_loop().time
    start = clock()
    rig.queue.write_barrier.close_until(lambda: asyncio.sleep(takes))
    assert rig.queue.pop() is None
    await rig.queue.wait()
    assert rig.queue.ready
    assert clock() - start == pytest.approx(waited)
    rig.queue.write_barrier.close_until(lambda: asyncio.sleep(0))
    assert rig.queue.write_barrier.blocks() == closes_again


async def test_a_backlog_is_drained_without_waiting(rig):
    rig.put(*(pod(f"p{number}") for number in range(BACKLOG)))
    for _ in range(BACKLOG):
        rig.queue.write_barrier.close_until(lambda: asyncio.sleep(0.001))
        assert rig.queue.pop() is not None
        await asyncio.sleep(0.002)
    await asyncio.sleep(BYPASS)
    rig.queue.write_barrier.close_until(lambda: asyncio.sleep(0))
    assert not rig.queue.ready


class RemoteWriter(MemoryWriter):
    """Acknowledges status writes after 10 ms."""

    def pending_status(self, uid):
        return StatusPatch("default", "", uid, {})

    async def status_written(self, uid):
        await asyncio.sleep(0.01)


async def test_two_deletions_during_one_write_cause_one_retry():
    """Reduced from recorded session 44, where a second retry swallowed the pod's next FailedScheduling event."""
    rig = Rig(writer=RemoteWriter)
    rig.put(node("n").capacity(cpu="3", memory="8Gi"), *(pod(name).on("n").cpu("1") for name in "abc"))
    rig.put(pod("large").cpu("3"))
    await rig.run()
    for name in "ab":
        await asyncio.sleep(0.002)
        rig.delete(pod(name))
        await rig.run()
    await asyncio.sleep(0.01)
    await rig.run()
    assert [name for name, _, _ in rig.outcomes] == ["large", "large"]
