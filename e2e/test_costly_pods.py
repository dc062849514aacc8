"""A tenant's costly selectors do not make another tenant's pod wait for more than one of them."""

import pytest

from e2e import devices
from e2e.berth import Berth, configuration, placements, pod
from e2e.controlplane import wait_until

pytestmark = pytest.mark.usefixtures("rights")

DRIVER = "costly.example.com"
COSTLY = 6
NUMBERS = list(range(50))
LOOP = f'{NUMBERS}.exists(a, {NUMBERS}.exists(b, quantity("1Gi").isLessThan(quantity("1Mi"))))'


@pytest.fixture
def tenant(control_plane, nodes):
    """A namespace, and 64 devices on each of some nodes that differ only in a UUID."""
    api = control_plane.api
    pools = [devices.pool(DRIVER, node, 64, node=node) for node in sorted(nodes)[:4]]
    for pool in pools:
        for device in pool["spec"]["devices"]:
            device["attributes"] = {"uuid": {"string": f"{pool['spec']['nodeName']}-{device['name']}"}}
    api.create_all([devices.device_class(DRIVER), *pools])
    control_plane.create_namespace("costly")
    yield "costly"
    api.delete("/api/v1/namespaces/costly/pods")
    for path in (
        "namespaces/costly/resourceclaims",
        f"deviceclasses/{DRIVER}",
        *(f"resourceslices/{pool['metadata']['name']}" for pool in pools),
    ):
        api.delete(f"/apis/resource.k8s.io/v1/{path}")


def test_a_later_pod_passes_costly_pods_which_still_get_their_turns(control_plane, emptied, tenant):
    api, uuid = control_plane.api, f'device.attributes["{DRIVER}"].uuid'
    for index in range(COSTLY):
        selectors = devices.selectors(f'{uuid} == "{index}" || {LOOP}')
        api.create(devices.claim(f"costly-{index}", tenant, devices.request(DRIVER, selectors=selectors)))
        api.create(pod(f"costly-{index}", tenant, **devices.using(f"costly-{index}")))
    api.create(pod("plain", emptied))
    config = configuration()
    config["profiles"][0]["pluginConfig"] = [{"name": "DynamicResources", "args": {"filterTimeout": "1s"}}]

    def timed_out():
        return sum("timed out trying" in str(each["status"]) for each in api.list(f"/api/v1/namespaces/{tenant}/pods"))

    with Berth(control_plane, "--self-check=false", "-v=2", name="costly-pods", config=config) as berth:
        wait_until("the ordinary pod is bound", lambda: placements(control_plane, emptied)["plain"])
        wait_until("every costly pod had a turn", lambda: timed_out() == COSTLY)
        assert berth.stop() == 0
    before, bound, _ = berth.log.partition(f"{emptied}/plain")
    assert bound
    assert before.count("timed out trying") <= 2  # The bind is logged when its response arrives.
    assert f"Throttling namespace {tenant}" in berth.log
