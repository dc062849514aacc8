"""Clusters that do not serve or that forbid a kind."""

import pytest

from scheduler.client.kinds import CRD_FIX
from scheduler.plugins.dynamic_resources import refusal
from tests.builders import pod
from tests.fakes.devices import (
    DeviceRig,
    claim,
    gpus,
    user,
)


@pytest.mark.parametrize(
    ("kind", "problem", "placed"),
    [
        ("ResourceClaim", "forbidden", False),
        ("ResourceSlice", CRD_FIX, False),
        ("DeviceTaintRule", "forbidden", False),
        ("DeviceTaintRule", CRD_FIX, True),
    ],
)
async def test_only_pods_with_devices_wait_for_a_kind_that_cannot_be_read(kind, problem, placed):
    rig = DeviceRig(n=gpus(1))
    rig.store(claim("p"))
    rig.state.objects.set_error(kind, problem)
    rig.put(user("p"), pod("plain"))
    await rig.run()
    assert (bool(rig.node_of("p")), rig.node_of("plain")) == (placed, "n")
    assert placed or f"devices cannot be allocated: {problem}" in rig.message("p")
    assert (refusal(rig.state.info(rig.pod("p")).shape, rig.state.objects) is None) == placed


async def test_a_pod_whose_claim_cannot_exist_is_told_why():
    rig = DeviceRig(n=gpus(1))
    rig.state.objects.set_error("ResourceClaim", CRD_FIX)
    rig.put(user("p"))
    await rig.run()
    assert f"0/1 nodes are available: devices cannot be allocated: {CRD_FIX}" in rig.message("p")
