"""The ConfigMap that names the resources."""

import pytest

from scheduler.api import vgpu
from scheduler.client.kinds import resource_for_kind
from scheduler.volcano.vgpu.config import CONFIG_MAPS
from tests.cycle.group.rig import member
from tests.volcano.vgpu.rig import DEVICE_CONFIG, PERCENT, VgpuRig, conf, gpu_node, gpu_pod, registration, share


async def test_only_the_named_config_map_is_read():
    rig = VgpuRig("abc", conf=conf(KnownGeometriesCMName="mine", KnownGeometriesCMNamespace="gpus"))
    rig.put(gpu_node("n0", registration(*"abc"), PERCENT))
    rig.configure({"device-config.yaml": DEVICE_CONFIG})
    rig.submit(gpu_pod("a0", share(percent=30)))
    await rig.turn()
    rig.configure({"device-config.yaml": DEVICE_CONFIG}, "mine", "gpus")
    rig.submit(gpu_pod("b0", share(percent=30)))
    await rig.turn()
    assert rig.shares("a0", "b0") == ["a,100,0:", "b,30,0:"]
    assert [kind.only for kind in rig.allocator.watches] == [("gpus", "mine")]


RENAMED = {"device-config.yaml": "nvidia: {resourceCountName: example.com/n, resourceMemoryName: example.com/m}"}
LIMITS = {"example.com/n": "1", "example.com/m": "60"}


def renamed_rig():
    rig = VgpuRig()
    rig.put(gpu_node("n0", registration("a", "b")).capacity(dict.fromkeys(LIMITS, "1000"), cpu="9"))
    return rig


async def test_running_pods_are_counted_again_under_new_names():
    rig = renamed_rig()
    rig.put(gpu_pod("h0", LIMITS, notes={vgpu.SHARES: "a,NVIDIA,60,0:"}).on("n0"))
    await rig.turn()
    rig.configure(RENAMED)
    rig.submit(gpu_pod("a0", LIMITS))
    await rig.turn()
    assert rig.shares("a0") == ["b,60,0:"]


async def test_the_names_outlast_the_config_map():
    rig = renamed_rig()
    rig.configure(RENAMED)
    await rig.turn()
    rig.cluster.delete(resource_for_kind(CONFIG_MAPS), "kube-system", "volcano-vgpu-device-config")
    rig.submit(gpu_pod("a0", LIMITS))
    await rig.turn()
    assert rig.shares("a0") == ["a,60,0:"]


async def test_pods_that_may_need_cards_wait_until_the_config_map_can_be_watched():
    rig = renamed_rig()
    rig.state.objects.set_error(CONFIG_MAPS.key, "forbidden")
    rig.submit(gpu_pod("a0", LIMITS))
    rig.submit(member("b", 0))
    await rig.turn()
    assert (rig.bound(), "forbidden" in rig.why("a")) == ({"b0"}, True)
    rig.configure(RENAMED)
    await rig.turn()
    rig.state.objects.set_error(CONFIG_MAPS.key, "")
    await rig.turn()
    assert rig.shares("a0") == ["a,60,0:"]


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
