"""What is undone after a failed binding cycle."""

import asyncio

import pytest

from scheduler.client.errors import ApiError, TransportError
from scheduler.client.kinds import RESOURCE_CLAIMS
from tests.builders import pod
from tests.fakes.devices import DeviceRig, claim, device_class, gpus, user
from tests.plugins.dynamic_resources.writes import holds, once, rig_with


async def test_a_device_stays_held_until_a_delayed_write_can_no_longer_land():
    rig, delayed, reachable = rig_with(1), [], asyncio.Event()

    async def intercept(request, send):
        if request.name == "p" and request.method == "PUT":
            delayed.append(request)
            raise ApiError(504, "Timeout")
        if request.name == "p" and len(delayed) == 3:
            await reachable.wait()
        return await send(request)

    rig.writer.intercept = intercept
    rig.scheduler.schedule_next()
    await rig.spin()
    rig.delete(user("p"))
    rig.store(claim("q"))
    rig.put(user("q"))
    rig.scheduler.schedule_next()
    assert rig.where("q") == "unschedulable"
    reachable.set()
    await rig.scheduler.settle()
    await rig.run()
    assert (rig.devices("q"), holds(rig)) == (["n/gpu-0"], [])
    for request in delayed:
        with pytest.raises(ApiError, match="Precondition failed"):
            rig.cluster.send(request)


async def test_a_failed_bind_removes_the_reservation_and_keeps_the_allocation():
    rig = rig_with(1)
    rig.writer.failing.add("p")
    await rig.step()
    await rig.scheduler.settle()
    assert (rig.devices("p"), rig.consumers("p"), holds(rig)) == (["n/gpu-0"], [], [])
    rig.writer.failing.clear()
    await rig.retry()
    assert (rig.node_of("p"), rig.consumers("p")) == ("n", ["p"])


async def test_a_bind_that_only_seemed_to_fail_keeps_the_reservation():
    rig = rig_with(1)

    async def bind_and_fail(*args):
        rig.cluster.bind(*args)
        raise OSError("timeout")

    rig.writer.bind = bind_and_fail
    await rig.step()
    await rig.scheduler.settle()
    assert (rig.node_of("p"), rig.consumers("p")) == ("n", ["p"])


async def test_a_failed_bind_deletes_the_claim_for_extended_resources():
    rig = DeviceRig(n=gpus(1))
    rig.store(device_class(extendedResourceName="example.com/gpu"))
    rig.put(pod("p").requests({"example.com/gpu": "1"}))
    rig.writer.failing.add("p")
    await rig.step()
    await rig.scheduler.settle()
    assert (rig.cluster.list(RESOURCE_CLAIMS), holds(rig)) == ([], [])
    rig.writer.failing.clear()
    await rig.retry()
    assert (rig.node_of("p"), len(rig.cluster.list(RESOURCE_CLAIMS))) == ("n", 1)


async def test_a_claim_whose_creation_was_not_confirmed_is_replaced():
    async def lose(request, send):
        await send(request)
        raise TransportError("connection reset")

    rig = DeviceRig(n=gpus(1))
    rig.store(device_class(extendedResourceName="example.com/gpu"))
    rig.put(pod("p").requests({"example.com/gpu": "1"}))
    once(rig, "POST", lose)
    await rig.step()
    await rig.retry()
    assert "deletion of ResourceClaim completed" in rig.notes()[-1]
    assert (rig.node_of("p"), len(rig.cluster.list(RESOURCE_CLAIMS))) == ("n", 1)
