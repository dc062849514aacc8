"""The writes to claims under conflicts, lost responses and races with another scheduler."""

import asyncio

import pytest
from msgspec.structs import replace

from scheduler.api.devices import AllocatedDeviceStatus, DeviceCondition
from scheduler.client.errors import ApiError, TransportError
from scheduler.client.kinds import RESOURCE_CLAIMS
from scheduler.devices.usage import HOLDS
from scheduler.plugins.dynamic_resources import cleanup, prebind
from tests.builders import pod
from tests.fakes.devices import DRIVER, DeviceRig, allocated, claim, device_class, gpus, user


@pytest.fixture(autouse=True)
def no_delays(monkeypatch):
    monkeypatch.setattr(prebind, "_RETRY_DELAYS", (0.0, 0.0))
    monkeypatch.setattr(cleanup, "_DELAYS", (0.0, 0.0))


def rig_with(count, **fields):
    rig = DeviceRig(n=gpus(count, **fields))
    rig.store(claim("p"))
    rig.put(user("p"))
    return rig


def once(rig, method, action):
    """Replace the first request with this method by `action(request, send)`."""

    async def intercept(request, send):
        if request.method != method:
            return await send(request)
        rig.writer.intercept = lambda request, send: send(request)
        return await action(request, send)

    rig.writer.intercept = intercept


def holds(rig):
    return list(rig.state.objects.all(HOLDS))


@pytest.mark.parametrize("method", ["PATCH", "PUT"])
@pytest.mark.parametrize("applied", [True, False])
async def test_a_lost_response_is_retried(method, applied):
    async def lose(request, send):
        if applied:
            await send(request)
        raise TransportError("connection reset")

    rig = rig_with(2)
    once(rig, method, lose)
    await rig.run()
    assert (rig.node_of("p"), rig.devices("p"), rig.consumers("p"), holds(rig)) == ("n", ["n/gpu-0"], ["p"], [])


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


@pytest.mark.parametrize("method", ["PATCH", "PUT"])
async def test_the_pod_gives_way_if_another_scheduler_takes_the_device_first(method):
    async def overtake(request, send):
        rig.store(claim("theirs", status=allocated("n", "gpu-0")))
        return await send(request)

    rig = rig_with(2)
    once(rig, method, overtake)
    await rig.step()
    assert "lost a race with another claim" in rig.message("p")
    assert (rig.node_of("p"), rig.devices("p"), rig.consumers("p")) == ("", [], [])
    await rig.retry()
    assert (rig.node_of("p"), rig.devices("p")) == ("n", ["n/gpu-1"])


async def test_a_conflict_that_an_earlier_leader_left_is_resolved_before_binding():
    rig = rig_with(2)
    rig.store(claim("theirs", status=allocated("n", "gpu-0")), claim("p", status=allocated("n", "gpu-0", users=["p"])))
    await rig.step()
    await rig.retry()
    assert (rig.node_of("p"), rig.devices("p")) == ("n", ["n/gpu-1"])


async def test_a_claim_that_was_allocated_elsewhere_is_left_alone():
    async def overtake(request, send):
        rig.store(claim("p", status=allocated("elsewhere", "gpu-0")))
        return await send(request)

    rig = rig_with(1)
    once(rig, "PATCH", overtake)
    await rig.step()
    await rig.scheduler.settle()
    assert "got allocated elsewhere in the meantime" in rig.message("p")
    assert (rig.devices("p"), rig.consumers("p"), holds(rig)) == (["elsewhere/gpu-0"], ["somebody"], [])


@pytest.mark.parametrize(("device", "events"), [("gpu-0", 2), ("gpu-1", 0)])
async def test_a_device_that_another_scheduler_allocates_again_is_reported(device, events):
    rig = rig_with(2)
    await rig.run()
    rig.store(claim("theirs", status=allocated("n", device)))
    await rig.scheduler.settle()
    assert (
        rig.notes("DeviceAllocatedTwice") == [f"device {DRIVER}/n/gpu-0 is allocated to more than one claim"] * events
    )
    assert rig.metrics.device_conflicts.labels(DRIVER).value == events / 2


async def test_a_claim_that_only_the_cache_still_has_is_no_duplicate():
    rig = rig_with(1)
    rig.state.set_object("ResourceClaim", claim("gone", status=allocated("n", "gpu-0")))
    rig.store(claim("theirs", status=allocated("n", "gpu-0")))
    await rig.scheduler.settle()
    assert rig.notes("DeviceAllocatedTwice") == []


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


@pytest.mark.parametrize(("condition", "node", "label"), [("Ready", "n", "success"), ("Broken", "", "failure")])
async def test_the_bind_waits_for_binding_conditions(condition, node, label):
    rig = rig_with(1, bindingConditions=["Ready"], bindingFailureConditions=["Broken"])
    rig.scheduler.schedule_next()
    await rig.spin()
    assert (rig.node_of("p"), rig.devices("p")) == ("", ["n/gpu-0"])
    assert rig.notes("BindingConditionsPending") == ["waiting for binding conditions for device on node n"]
    conditions = (DeviceCondition(type=condition, status="True"),)
    device = AllocatedDeviceStatus(driver=DRIVER, pool="n", device="gpu-0", conditions=conditions)
    rig.store(replace(rig.claim("p"), status=replace(rig.claim("p").status, devices=(device,))))
    await rig.scheduler.settle()
    assert rig.node_of("p") == node
    assert rig.metrics.dra_bindingconditions_allocations.labels("default-scheduler", DRIVER, label).value == 1


async def test_devices_that_never_become_ready_time_out_and_are_given_up():
    rig = rig_with(1, bindingConditions=["Ready"])
    plugin = rig.scheduler.profiles["default-scheduler"].plugins["DynamicResources"]
    plugin._binding_timeout = plugin._binder._timeout = 0.0
    await rig.step()
    await rig.scheduler.settle()
    assert "device binding timeout: claim=p" in rig.message("p")
    rig.end_backoffs()
    await rig.step()
    assert "deallocation of ResourceClaim completed" in rig.message("p")
    assert rig.devices("p") == []
