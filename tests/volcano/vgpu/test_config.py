"""The ConfigMap that names the resources."""

import pytest

from tests.cycle.group.rig import member
from tests.volcano.vgpu.rig import DEVICE_CONFIG, MEMORY, VgpuRig, conf, gpu_pod, holder, share


async def test_only_the_named_config_map_is_read():
    rig = VgpuRig("abc", conf=conf(KnownGeometriesCMName="mine", KnownGeometriesCMNamespace="gpus"))
    rig.configure({"device-config.yaml": DEVICE_CONFIG})
    rig.submit(gpu_pod("a0", share(percent=30)))
    await rig.turn()
    rig.configure({"device-config.yaml": DEVICE_CONFIG}, "mine", "gpus")
    rig.submit(gpu_pod("b0", share(percent=30)))
    await rig.turn()
    assert rig.shares("a0", "b0") == ["a,100,0:", "b,30,0:"]
    assert [kind.only for kind in rig.allocator.watches] == [("gpus", "mine")]


async def test_running_pods_are_counted_again_under_new_names():
    rig = VgpuRig("a")
    rig.put(holder("h0", "a", 10, cores=100))
    rig.submit(gpu_pod("a0", share(10)))
    await rig.turn()
    assert rig.shares("a0") == [None]
    rig.configure({"device-config.yaml": f"nvidia: {{resourceCountName: example.com/n, resourceMemoryName: {MEMORY}}}"})
    rig.put(holder("h0", "a", 10, cores=100).set("status.phase", "Succeeded"))
    rig.put(holder("i0", "a", 90))
    await rig.turn()
    assert rig.shares("a0") == ["a,10,0:"]
    assert rig.allocator.ledger.used[:2, 0, 0].tolist() == [2, 100]


@pytest.mark.parametrize(
    ("data", "reason"),
    [
        ({}, "no key device-config.yaml"),
        ({"device-config.yaml": "nvidia: ["}, "device-config.yaml"),
        ({"device-config.yaml": "vnpus: []"}, "nvidia"),
        ({"device-config.yaml": "nvidia: {resourceCountName: [1]}"}, "resourceCountName"),
    ],
)
async def test_an_invalid_config_map_holds_only_vgpu_pods_until_it_is_fixed(data, reason):
    rig = VgpuRig("a")
    rig.configure(data)
    rig.submit(gpu_pod("a0", share(10)))
    rig.submit(member("b", 0))
    await rig.turn()
    assert rig.bound() == {"b0"}
    assert "ConfigMap kube-system/volcano-vgpu-device-config is invalid" in rig.why("a")
    assert reason in rig.why("a")
    await rig.turn()
    rig.configure({"device-config.yaml": DEVICE_CONFIG})
    await rig.turn()
    assert rig.shares("a0") == ["a,10,0:"]
