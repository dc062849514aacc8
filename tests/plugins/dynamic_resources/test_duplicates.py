"""Reports of devices that are allocated twice."""

import pytest

from tests.fakes.devices import DRIVER, allocated, claim
from tests.plugins.dynamic_resources.writes import rig_with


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
