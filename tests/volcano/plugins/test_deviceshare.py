"""deviceshare's filter, score and messages, and the shortcuts of sessions."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from scheduler.api import vgpu
from scheduler.volcano.plugins.deviceshare import DeviceShare
from tests.cycle.group.rig import member
from tests.volcano.vgpu.rig import DEVICE_CONFIG, PERCENT, VgpuRig, conf, gpu_node, gpu_pod, holder, registration, share


@pytest.mark.parametrize(("policy", "card"), [("binpack", "b"), ("spread", "a"), ("", "c")])
async def test_the_policy_orders_the_cards(policy, card):
    rig = VgpuRig("abc", conf=conf(SchedulePolicy=policy))
    rig.put(holder("h0", "b", 50), holder("h1", "c", 10))
    rig.submit(gpu_pod("g0", share(10)))
    await rig.turn()
    assert rig.shares("g0") == [f"{card},10,0:"]


@pytest.mark.parametrize(("policy", "scores"), [("binpack", {"n0": 30, "n1": 180}), ("spread", {"n0": 0, "n1": 0})])
async def test_scores(policy, scores):
    rig = VgpuRig("a", "b", conf=conf(SchedulePolicy=policy, ScheduleWeight=3))
    rig.runner.engine.keep_scores = True
    rig.put(holder("h0", "b", 50, on="n1"))
    rig.submit(gpu_pod("g0", share(10)))
    assert (await rig.runner.step()).scores == {"default/g0": scores}


@pytest.mark.parametrize(
    ("shares", "notes", "reason"),
    [
        ([share(1, cards=3)], {}, "node(s) had fewer than 3 vGPU cards."),
        ([share(1, cards=2)], {}, "node(s) had fewer than 2 vGPU cards with a free share"),
        ([share(70)], {}, "node(s) had no vGPU card with 70 of memory free"),
        ([share(percent=70)], {}, "node(s) had no vGPU card with 70% of the memory free"),
        ([share(1, 80)], {}, "node(s) had no vGPU card with 80 cores free"),
        ([share(1, 70), share(1)], {}, "node(s) had no vGPU card with any cores free for vGPU container 2"),
        ([share(1)], {vgpu.USE_TYPE: "T4"}, "no vGPU card of a type that nvidia.com/use-gputype allows"),
        ([share(1)], {vgpu.USE_UUID: "x, y"}, "no vGPU card that volcano.sh/vgpu-use-gpuuuid allows"),
        ([share(1)], {vgpu.AVOID_UUID: "a, b"}, "no vGPU card that volcano.sh/vgpu-nouse-gpuuuid allows"),
        ([share(1)], {vgpu.GROUP_POLICY: "spread"}, "no vGPU card unused by the pod's group"),
        ([share(1)], {vgpu.MODE: "mig"}, "asks for MIG mode, which Berth does not support"),
        ([share(1)], {vgpu.MODE: "mps"}, "asks for a mode other than hami-core"),
    ],
)
async def test_the_pod_and_the_explanation_say_what_the_cards_lack(shares, notes, reason):
    rig = VgpuRig()
    rig.configure({"device-config.yaml": DEVICE_CONFIG})
    rig.put(
        gpu_node("n0", registration("a", slots=1) + registration("b"), PERCENT),
        holder("g1", "a", 1),
        holder("g2", "b", 40, 30),
    )
    rig.submit(gpu_pod("g0", *shares, notes=notes), minMember=3)
    await rig.turn()
    assert reason in rig.why("g")
    assert any(reason in members.reason for members in rig.explain().members)


@pytest.mark.parametrize(
    ("objects", "reason"),
    [
        ([gpu_node("n0", registration("a", mode="mig"))], "node(s) had vGPU cards in MIG mode"),
        ([gpu_node("n0", "a,10:")], "node(s) had an invalid volcano.sh/node-vgpu-register annotation"),
        ([holder("h0", "a", 1)], "no vGPU card unshared, as 100 cores require"),
        ([gpu_pod("h0", share(95)).on("n0")], "a pod there has no valid volcano.sh/vgpu-ids-new annotation"),
    ],
)
async def test_unusable_cards_keep_only_vgpu_pods_from_their_node(objects, reason):
    rig = VgpuRig("a")
    rig.put(*objects)
    rig.submit(gpu_pod("g0", share(10, 100)))
    rig.submit(member("p", 0))
    await rig.turn()
    assert reason in rig.why("g")
    assert "p0" in rig.bound()


async def test_a_node_without_a_registration_assigns_nothing():
    rig = VgpuRig()
    rig.put(gpu_node("n0", None))
    rig.submit(gpu_pod("g0", share(10)))
    await rig.turn()
    assert rig.shares("g0") == [""]


async def test_without_vgpu_enable_the_plugin_does_and_watches_nothing():
    rig = VgpuRig("a", conf=conf(VGPUEnable=False))
    rig.submit(gpu_pod("g0", share(500)))
    await rig.turn()
    assert (rig.shares("g0"), "deviceshare" in rig.runner.engine.profile.plugins) == ([""], False)


@pytest.mark.parametrize(
    "change",
    [
        lambda rig: rig.put(gpu_node("n0", registration("a", "b", "c"))),
        lambda rig: rig.delete(holder("h0", "a", 60)),
        lambda rig: rig.put(holder("h0", "a", 60).terminating()),
        lambda rig: rig.put(gpu_pod("g0", share(60))),
    ],
)
async def test_a_waiting_pod_causes_no_session_until_its_cards_change(change):
    rig = VgpuRig("ab")
    rig.put(holder("h0", "a", 60).scheduler("other"))
    rig.submit(gpu_pod("g0", share(60), notes={vgpu.AVOID_UUID: "b"}))
    await rig.turn()
    await rig.turn()
    rig.sessions.clear()
    await rig.turn(100)
    assert (rig.sessions, rig.shares("g0")) == ([], [None])
    change(rig)
    await rig.turn()
    assert "g0" in rig.bound()


@pytest.mark.parametrize(
    ("hopeless", "other"),
    [
        (gpu_pod("a0", share(60), notes={vgpu.USE_TYPE: "T4"}), gpu_pod("b0", share(60))),
        (gpu_pod("a0", share(120, cards=2), {}), gpu_pod("b0", share(60), share(60))),
    ],
)
async def test_a_blocked_group_shares_its_proof_only_with_those_that_need_the_same_cards(hopeless, other):
    rig = VgpuRig("ab")
    holders = holder("h0", "a", 60), holder("h1", "b", 60)
    rig.put(*holders)
    rig.submit(hopeless)
    rig.submit(other)
    engine = rig.runner.engine
    for _ in range(2):
        assert not engine.run_session().binds
    rig.delete(holders[0])
    rig.delete(holders[1])
    assert list(engine.run_session(diagnoses=0).binds) == ["default/b0"]


async def test_groups_that_no_card_can_take_are_not_searched_again(monkeypatch):
    rig = VgpuRig("ab")
    for name in "cde":
        rig.submit(gpu_pod(f"{name}0", share(101)))
    for _ in range(2):
        rig.runner.engine.run_session()
    monkeypatch.setattr(DeviceShare, "predicate", lambda *_: 1 / 0)
    assert not rig.runner.engine.run_session(diagnoses=0).errors
    assert rig.runner.engine.run_session().errors


@pytest.mark.parametrize(("memory", "helps"), [(60, True), (101, False)])
async def test_a_new_node_is_suggested_only_if_its_cards_would_do(memory, helps):
    rig = VgpuRig("a")
    rig.put(holder("h0", "a", 60))
    rig.submit(gpu_pod("g0", share(memory)))
    assert ("addNode" in rig.helps()) == helps


SHARE = st.builds(share, st.sampled_from([10, 35, 60]), st.sampled_from([0, 30, 100]), st.sampled_from([1, 1, 2]))
NOTES = st.sampled_from([{}, {}, {}, {vgpu.GROUP_POLICY: "spread"}, {vgpu.AVOID_UUID: "a,c"}])


@settings(max_examples=40)
@given(st.lists(SHARE, min_size=1, max_size=2), st.lists(NOTES, min_size=2, max_size=8), st.booleans())
def test_replicas_that_share_a_search_get_what_separate_searches_give(shares, notes, packs):
    def decide(*, shared):
        rig = VgpuRig("ab", "cde", "f", conf=conf(SchedulePolicy="binpack" if packs else "spread", ScheduleWeight=1))
        rig.put(holder("h0", "c", 20, on="n1"), holder("h1", "f", 45, on="n2"))
        pods = (gpu_pod(f"g-x-{index}", *shares, notes=each) for index, each in enumerate(notes))
        rig.submit(*pods, minMember=len(notes) // 2)
        with pytest.MonkeyPatch.context() as patch:
            if not shared:
                patch.setattr(DeviceShare, "is_node_local", lambda *_: False)
            plan = rig.runner.engine.run_session(dry_run=True).plan
        return [(one.pod.name, one.pod.vgpu_shares) for commit in plan.commits for one in commit.operations]

    assert decide(shared=True) == decide(shared=False)
