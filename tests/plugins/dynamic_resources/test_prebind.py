"""The writes to claims under conflicts, lost responses and races with another scheduler."""

import pytest
from msgspec.structs import replace

from scheduler.api.devices import AllocatedDeviceStatus, DeviceCondition
from scheduler.client.errors import TransportError
from tests.fakes.devices import DRIVER, allocated, claim
from tests.plugins.dynamic_resources.writes import holds, once, rig_with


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
