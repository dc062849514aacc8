"""Writes to single claims."""

import pytest
from msgspec.structs import replace

from scheduler.client.errors import ApiError
from scheduler.plugins.dynamic_resources.claim_client import FINALIZER, ClaimClient
from tests.fakes.devices import DeviceRig, claim


async def test_other_finalizers_stay_and_an_outdated_version_is_rejected():
    rig = DeviceRig()
    rig.store(claim("c", metadata={"finalizers": ["x.io/other"]}))
    client, first = ClaimClient(rig.scheduler.handle), rig.claim("c")
    await client.set_finalizer(first, present=True)
    assert rig.claim("c").metadata.finalizers == ("x.io/other", FINALIZER)
    with pytest.raises(ApiError, match="Precondition failed"):
        await client.patch_status(first, {"reservedFor": None})
    await client.set_finalizer(rig.claim("c"), present=False)
    assert rig.claim("c").metadata.finalizers == ("x.io/other",)


@pytest.mark.parametrize(("version", "uid", "cached"), [("9", "u", True), ("11", "u", False), ("9", "other", False)])
async def test_versions_are_compared_as_numbers(version, uid, cached):
    rig, stored = DeviceRig(), claim("c", metadata={"uid": "u", "resourceVersion": "10"})
    rig.state.set_object("ResourceClaim", stored)
    written = replace(stored, metadata=replace(stored.metadata, uid=uid, resource_version=version))
    assert await ClaimClient(rig.scheduler.handle).wait_until_cached(written, 0) == cached
