"""What the plugin does on Kubernetes 1.38: node features, and pools that a request for all devices cannot use."""

import pytest

from scheduler.config.features import FeatureGates
from tests.builders import node
from tests.fakes.devices import (
    DRIVER,
    DeviceRig,
    allocated,
    capable,
    claim,
    exactly,
    gpus,
    resource_slice,
    user,
)

NEWER = FeatureGates(release=(1, 38))
EVERYTHING = claim("p", exactly(allocationMode="All"))


def skipping(pool, **spec):
    return resource_slice(pool, gpus(1), skipNodeOperations=["*"], **spec)


@pytest.mark.parametrize("slices", [[skipping("a"), skipping("b")], [skipping("all", allNodes=True)]])
async def test_a_pod_waits_until_a_node_declares_the_feature(slices):
    rig = DeviceRig(NEWER, a=[], b=[])
    rig.store(*slices, claim("p"))
    rig.put(user("p"))
    await rig.run()
    assert "2 cannot allocate all claims." in rig.message("p")
    rig.put(node("a").capacity(cpu="8").set("status.declaredFeatures", ["Other"]))
    await rig.retry()
    assert len(rig.outcomes) == 1
    rig.put(capable("b").capacity(cpu="8"))
    await rig.retry()
    assert rig.outcomes[-1][1:] == (None, "b")
    assert rig.claim("p").status.allocation.devices.results[0].skip_node_operations == ("*",)


@pytest.mark.parametrize("gates", [FeatureGates(), NEWER])
async def test_an_allocated_claim_needs_the_feature_too(gates):
    status = allocated("all", "gpu-0", skipNodeOperations=["*"])
    del status["allocation"]["nodeSelector"]
    rig = DeviceRig(gates, a=[], b=[])
    rig.store(claim("p", status=status))
    rig.put(user("p"))
    await rig.run()
    assert "2 resourceclaim not available on the node" in rig.message("p")
    rig.put(capable("b").capacity(cpu="8"), user("q", "p"))
    await rig.run()
    assert rig.outcomes[-1][1:] == (None, "b")


@pytest.mark.parametrize(("gates", "expected"), [(NEWER, ["b/gpu-0"]), (FeatureGates(), [])])
async def test_an_incomplete_pool_rejects_only_its_node_from_1_38(gates, expected):
    rig = DeviceRig(gates, a=[], b=gpus(1))
    rig.store(resource_slice("a", gpus(1), count=2), EVERYTHING)
    rig.put(user("p"))
    await rig.run()
    assert rig.devices("p") == expected


async def test_each_unusable_pool_is_named():
    rig = DeviceRig(NEWER, a=[], b=[], c=[])
    rig.store(*(resource_slice(name, gpus(1), count=2) for name in "ab"), resource_slice("c", gpus(1) * 2), EVERYTHING)
    rig.put(user("p"))
    await rig.run()
    assert rig.condition("p").reason == "Unschedulable"
    for pool, state in (("a", "being updated"), ("b", "being updated"), ("c", "invalid")):
        text = f"request r: asks for all devices, but resource pool {DRIVER}/{pool} is currently {state}"
        assert text in rig.message("p")


@pytest.mark.parametrize(
    ("shared", "text"),
    [(True, "230 claim default/p, request r: asks for all"), (False, "6 a claim asks for all devices, but a resource")],
)
async def test_more_nodes_with_an_unusable_pool_than_there_are_codes(shared, text):
    names = [f"n{index}" for index in range(230)]
    rig = DeviceRig(NEWER, **dict.fromkeys(names, ()))
    pools = [resource_slice("all", count=2, allNodes=True)] if shared else [resource_slice(n, count=2) for n in names]
    rig.store(*pools, EVERYTHING)
    rig.put(user("p"))
    await rig.run()
    assert text in rig.message("p")
