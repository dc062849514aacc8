"""A pod is bound only if the device plugin can serve its containers. Otherwise it is told what to change."""

import pytest

from e2e.vgpu import VERSIONS
from scheduler.api import vgpu
from scheduler.volcano.vgpu import allocator
from tests.volcano.vgpu.rig import DEVICE_CONFIG, VgpuRig, conf, gpu_node, gpu_pod, holder, share, with_init

each_version = pytest.mark.parametrize("version", VERSIONS)
each_kind = pytest.mark.parametrize("fields", [{}, {"restartPolicy": "Always"}], ids=["init", "sidecar"])


@each_version
@each_kind
async def test_an_init_container_gets_its_share_and_keeps_it(version, fields):
    rig = VgpuRig("a")
    rig.submit(with_init(gpu_pod("a0", {}), {}, share(60), **fields))
    rig.submit(gpu_pod("b0", share(60)))
    await rig.turn()
    assert rig.admit("a0", version) == "a,60,0:"
    await rig.turn()
    assert rig.shares("b0") == [None]


@each_version
async def test_a_container_without_a_number_does_not_count_as_a_second_one(version):
    rig = VgpuRig("a", conf=conf(OneContainerPerPod=True))
    rig.submit(with_init(gpu_pod("a0", share(10, cards=0)), share(20, cards=0), share(60)))
    await rig.turn()
    assert (rig.shares("a0"), rig.admit("a0", version)) == (["a,60,0:;a,10,0:"], "a,60,0:")


async def test_an_init_container_that_volcano_ignored_counts_on_every_card():
    rig = VgpuRig("ab")
    rig.put(with_init(gpu_pod("h0", {}), share(60)).on("n0"))
    rig.submit(gpu_pod("g0", share(60)))
    await rig.turn()
    assert "counts on every card" in rig.why("g")


@pytest.mark.parametrize(("version", "given"), [("v1.10", None), ("v1.11", "a,10,0:;a,20,0:"), ("v1.12", None)])
async def test_only_v1_11_serves_two_containers(version, given):
    rig = VgpuRig("a")
    rig.put(holder("a0", "a", 1))
    rig.submit(gpu_pod("g0", share(10), share(20)))
    await rig.turn()
    assert rig.admit("g0", version) == given


@each_version
async def test_no_version_could_serve_an_init_container_and_another(version, monkeypatch):
    monkeypatch.setattr(allocator, "container_refusal", lambda *_, **__: "")
    rig = VgpuRig("a")
    rig.submit(with_init(gpu_pod("g0", share(10)), share(20)))
    await rig.turn()
    assert rig.admit("g0", version) is None


REFUSED = {
    "init": (with_init(gpu_pod("g0", share(10)), share(10)), "cannot serve an init container or sidecar and another"),
    "two inits": (with_init(gpu_pod("g0", {}), share(10), share(10)), "ask for cards in only one container"),
    "two": (gpu_pod("g0", share(10), share(10)), "serves one container of a pod (deviceshare.OneContainerPerPod)"),
    "percentage": (gpu_pod("g0", share(percent=25)), "no node has it; ask for volcano.sh/vgpu-memory instead"),
    "percentage alone": (gpu_pod("g0", share(percent=25, cards=0)), "does not advertise"),
    "mig": (gpu_pod("g0", share(10), notes={vgpu.MODE: "mig"}), "asks for MIG mode"),
}


@pytest.mark.parametrize("configured", [False, True])
@pytest.mark.parametrize(("pod", "reason"), REFUSED.values(), ids=REFUSED.keys())
async def test_a_refused_pod_says_why_evicts_nothing_and_is_offered_no_node(pod, reason, configured):
    rig = VgpuRig("a", conf=conf("enqueue, allocate, backfill, preempt", OneContainerPerPod=True))
    if configured:
        rig.configure({"device-config.yaml": DEVICE_CONFIG})
    rig.submit(holder("h0", "a", 95))
    rig.submit(pod, priorityClassName="high")
    await rig.turn()
    (waiting,) = rig.runner.last.jobs["default/g"].waiting
    assert (rig.bound(), rig.writer.deleted) == ({"h0"}, [])
    assert reason in waiting.refusal
    assert waiting.message == waiting.refusal
    assert rig.explain().facts == (f"g0: {waiting.refusal}",)
    assert not rig.helps()


async def test_as_in_volcano_a_node_without_a_registration_takes_a_pod_of_any_mode():
    rig = VgpuRig("a")
    rig.put(gpu_node("n1", None))
    rig.submit(REFUSED["mig"][0])
    await rig.turn()
    assert rig.shares("g0") == [""]


async def test_the_other_members_of_a_group_run_without_a_refused_one():
    rig = VgpuRig("a")
    rig.submit(with_init(gpu_pod("g0", share(10)), share(10)), gpu_pod("g1", share(10)), minMember=1)
    await rig.turn()
    assert rig.shares("g0", "g1") == [None, "a,10,0:"]
