"""Who uses each device."""

from scheduler.devices.pools import PoolId
from scheduler.devices.state import devices_of
from scheduler.devices.usage import HOLDS
from scheduler.plugins.dynamic_resources.holds import Hold
from tests.fakes.devices import DRIVER, allocated, claim, cluster_with

POOL = PoolId(DRIVER, "n")


def test_a_device_of_two_claims_is_in_use_until_both_are_gone():
    cluster = cluster_with(*(claim(name, status=allocated("n", "gpu-0")) for name in "ab"))
    usage = devices_of(cluster).usage
    cluster.remove_object("ResourceClaim", "default", "a")
    assert list(usage.of(POOL)) == ["gpu-0"]
    cluster.set_object("ResourceClaim", claim("b"))
    assert usage.of(POOL) == {}


def test_a_stored_allocation_replaces_the_hold():
    cluster = cluster_with(claim("c"))
    usage = devices_of(cluster).usage
    cluster.set_object(HOLDS, Hold(claim("c"), claim("c", status=allocated("n", "gpu-0")).status.allocation))
    assert [use.stored for use in usage.of(POOL)["gpu-0"]] == [False]
    cluster.set_object("ResourceClaim", claim("c", status=allocated("n", "gpu-1")))
    assert list(usage.of(POOL)) == ["gpu-1"]
