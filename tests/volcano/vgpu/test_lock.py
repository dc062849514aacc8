"""The node lock: one pod at a time is handed to a node's device plugin."""

import asyncio

import pytest

from scheduler.api import vgpu
from scheduler.api.times import format_time
from scheduler.client.errors import ApiError, TransportError
from scheduler.volcano.vgpu.lock import EXPIRY, PATIENCE
from tests.cycle.group.rig import member
from tests.volcano.vgpu.rig import VgpuRig, assigned, conf, gpu_node, gpu_pod, registration, share


def locking_rig(*cards):
    rig = VgpuRig(*cards, conf=conf(NodeLockEnable=True, ScheduleWeight=1))
    rig.clock.advance(10**9)
    return rig


def set_lock(rig, text):
    node = gpu_node("n0", registration("a"))
    rig.put(node if text is None else node.merge("metadata.annotations", {vgpu.NODE_LOCK: text}))


async def until(condition):
    async with asyncio.timeout(30):
        while not condition():  # noqa: ASYNC110
            await asyncio.sleep(0.005)


async def polled(rig):
    """Wait until a bind that waits for the lock has looked at it twice more."""
    locks, looks = rig.allocator.locks, []
    age = locks._age
    locks._age = lambda node: (looks.append(node), age(node))[1]
    await until(lambda: len(looks) > 1)
    del locks._age


async def test_members_on_one_node_are_bound_in_turn():
    rig = locking_rig("a")
    rig.submit(gpu_pod("g0", share(10)), gpu_pod("g1", share(10)))
    await rig.runner.step()
    await until(rig.bound)
    await polled(rig)
    first = rig.lock()
    assert (len(rig.bound()), first[:19]) == (1, format_time(rig.clock())[:19])
    assert rig.admit(*rig.bound(), "v1.12") == "a,10,0:"
    await rig.scheduler.settle()
    assert len(rig.bound()) == 2
    assert rig.lock() not in (None, first)


@pytest.mark.parametrize("pod", [member("g", 0), gpu_pod("g0", share(10, cards=0))])
async def test_a_pod_that_the_device_plugin_never_serves_takes_no_lock(pod):
    rig = locking_rig("a")
    rig.submit(pod)
    await rig.turn()
    assert (rig.bound(), rig.lock()) == ({"g0"}, None)


async def test_neither_a_rollback_nor_a_failed_bind_leaves_a_lock():
    rig = locking_rig("a")
    rig.writer.failing.add("b0")
    rig.submit(gpu_pod("a0", share(60)), gpu_pod("a1", share(60)))
    rig.submit(gpu_pod("b0", share(60)))
    await rig.turn()
    assert (rig.bound(), rig.lock(), rig.runner.retries.reason("default/b")[-6:]) == (set(), None, "denied")


@pytest.mark.parametrize("error", [TransportError("lost"), ApiError(500, "", "lost")])
async def test_a_lock_whose_response_was_lost_is_taken_over(error):
    rig = locking_rig("a")
    send = rig.cluster.send

    def losing(request):
        send(request)
        raise error

    rig.cluster.send = losing
    rig.submit(gpu_pod("g0", share(10)))
    await rig.turn()
    assert (rig.bound(), bool(rig.lock())) == (set(), True)
    assert 'cannot lock node "n0"' in rig.runner.retries.reason("default/g")
    rig.cluster.send = send
    await rig.turn()
    assert rig.bound() == {"g0"}


async def test_a_lock_that_is_set_at_the_same_time_is_not_overwritten():
    rig = locking_rig("a")
    send, theirs = rig.cluster.send, format_time(rig.clock())
    rig.cluster.send = lambda request: (set_lock(rig, theirs), send(request))[1]
    rig.submit(gpu_pod("g0", share(10)))
    await rig.runner.step()
    await polled(rig)
    rig.clock.advance(PATIENCE + 1)
    await rig.scheduler.settle()
    assert (rig.bound(), rig.lock()) == (set(), theirs)


async def test_the_lock_of_a_deleted_pod_is_taken_over():
    rig = locking_rig("a")
    rig.submit(gpu_pod("a0", share(10)))
    await rig.turn()
    rig.delete(gpu_pod("a0"))
    rig.submit(gpu_pod("b0", share(10)))
    await rig.turn(PATIENCE)
    assert rig.bound() == {"b0"}


async def test_a_node_with_a_stuck_lock_is_avoided_until_the_lock_expires():
    rig = locking_rig("a", "b")
    set_lock(rig, format_time(rig.clock() - PATIENCE))
    rig.submit(gpu_pod("a0", share(60)))
    rig.submit(gpu_pod("b0", share(60)))
    await rig.turn()
    await rig.turn()
    assert rig.shares("a0", "b0") == ["b,60,0:", None]
    assert "1 node(s) had a vGPU lock (annotation hamivgpu) that the device plugin has not released" in rig.why("b")
    await rig.turn(EXPIRY)
    assert rig.shares("b0") == ["a,60,0:"]


@pytest.mark.parametrize("phase", ["Failed", "Running"])
@pytest.mark.parametrize("failover", [False, True])
async def test_the_lock_of_a_pod_that_was_never_served_is_taken_over(phase, failover):
    rig = locking_rig("a")
    rig.submit(gpu_pod("a0", share(90 if phase == "Failed" else 10)))
    await rig.turn()
    rig.report("a0", phase=phase)
    if failover:
        set_lock(rig, format_time(rig.clock() - 1))
    rig.submit(gpu_pod("b0", share(20)))
    await rig.turn(PATIENCE)
    assert rig.admit("b0", "v1.12") == "a,20,0:"


@pytest.mark.parametrize("terminating", [False, True])
async def test_a_lock_does_not_expire_while_the_kubelet_can_still_admit_its_pod(terminating):
    rig = locking_rig("a")
    waiting = assigned("a0").on("n0")
    rig.put(waiting.terminating() if terminating else waiting)
    set_lock(rig, format_time(rig.clock() - 2 * EXPIRY))
    rig.submit(gpu_pod("b0", share(20)))
    await rig.turn()
    assert "vGPU lock" in rig.why("b")
    assert rig.admit("a0", "v1.12") == "a,9,0:"
    await rig.turn(PATIENCE)
    assert rig.admit("b0", "v1.12") == "a,20,0:"


async def test_after_an_early_release_the_next_bind_waits_for_the_kubelet_to_fail_the_pod():
    rig = locking_rig("a")
    rig.put(assigned("a0").on("n0"))
    rig.submit(gpu_pod("b0", share(20)))
    await rig.runner.step()
    await until(rig.lock)
    await asyncio.sleep(0)
    assert "b0" not in rig.bound()
    rig.report("a0", phase="Failed")
    await rig.scheduler.settle()
    assert rig.admit("b0", "v1.12") == "a,20,0:"


@pytest.mark.parametrize("text", ["yesterday", "2999-01-01T00:00:00Z"])
async def test_a_lock_that_never_expires_is_reported(text):
    rig = locking_rig("a")
    set_lock(rig, text)
    rig.submit(gpu_pod("g0", share(10)))
    await rig.turn()
    assert "vGPU lock" in rig.why("g")


async def test_without_the_argument_or_in_a_simulation_locks_are_neither_read_nor_written():
    plain, simulated = VgpuRig("a"), locking_rig("a")
    simulated.allocator.begin_simulation()
    for rig in (plain, simulated):
        set_lock(rig, "theirs")
        rig.submit(gpu_pod("g0", share(10)))
        await rig.turn()
        assert (rig.bound(), rig.lock()) == ({"g0"}, "theirs")
    assert not plain.allocator.writes
