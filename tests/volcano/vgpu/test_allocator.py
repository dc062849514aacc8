"""A share is given once: across rollbacks, failed binds, reloads, evictions and other schedulers' pods."""

import asyncio

import pytest

from scheduler.api import vgpu
from scheduler.api.hypernodes import HYPER_NODES
from scheduler.config.volcano.load import parse_conf
from scheduler.volcano.kinds import POD_GROUPS
from tests.cycle.group.rig import SlowPreBind
from tests.volcano.vgpu.rig import VgpuRig, conf, gpu_node, gpu_pod, holder, registration, share


async def test_the_bind_writes_the_annotations_over_those_of_the_pod():
    rig = VgpuRig("ab")
    forged = {vgpu.SHARES: "b,NVIDIA,100,100:", vgpu.TO_ALLOCATE: "b,NVIDIA,100,100:", vgpu.BIND_PHASE: "success"}
    rig.submit(gpu_pod("a0", share(60, 10), notes=forged))
    rig.submit(gpu_pod("b0", share(60)))
    await rig.turn()
    assert sorted(rig.shares("a0", "b0")) == ["a,60,10:", "b,60,0:"]
    notes = rig.notes("a0")
    assert (notes[vgpu.TO_ALLOCATE], notes[vgpu.BIND_PHASE]) == (notes[vgpu.SHARES], "allocating")


async def test_a_gang_that_is_rolled_back_keeps_nothing():
    rig = VgpuRig("a")
    rig.submit(gpu_pod("a0", share(60)), gpu_pod("a1", share(60)))
    rig.submit(gpu_pod("b0", share(100)))
    await rig.turn()
    assert rig.shares("a0", "a1", "b0") == [None, None, "a,100,0:"]


async def test_a_dry_run_keeps_nothing():
    rig = VgpuRig("a")
    rig.submit(gpu_pod("g0", share(100)))
    assert rig.explain().result == "Admitted"
    assert not rig.allocator.ledger.used.any()


async def test_a_failed_bind_holds_its_share_only_as_long_as_its_node():
    rig = VgpuRig("a")
    rig.writer.failing.add("a0")
    rig.submit(gpu_pod("a0", share(60)))
    await rig.turn()
    rig.submit(gpu_pod("b0", share(60)))
    await rig.runner.step()
    await rig.scheduler.settle()
    assert (rig.bound(), vgpu.SHARES in rig.notes("a0")) == (set(), False)
    for _ in range(6):
        await rig.turn()
    await rig.runner.step()
    await rig.scheduler.settle()
    assert rig.shares("a0", "b0") == [None, "a,60,0:"]


async def in_pre_bind(rig, name):
    """Run a session that leaves a pod assumed, and return the future that lets its bind go on."""
    slow = SlowPreBind(name)
    rig.runner.engine.profile.pre_bind.append(slow)
    await rig.runner.step()
    await asyncio.wait_for(slow.reached.wait(), 30)
    return slow.result


@pytest.mark.parametrize("reload", [False, True])
async def test_an_assumed_pod_holds_its_share(reload):
    rig = VgpuRig("ab")
    rig.submit(gpu_pod("a0", share(60)))
    proceed = await in_pre_bind(rig, "a0")
    if reload:
        rig.runner.set_conf(parse_conf(conf(VGPUEnable=False), "test"))
        rig.runner.set_conf(parse_conf(conf(), "test"))
        rig.cluster.sync()
    rig.submit(gpu_pod("b0", share(60)))
    await rig.runner.step()
    proceed.set_result(None)
    await rig.scheduler.settle()
    assert rig.shares("a0", "b0") == ["a,60,0:", "b,60,0:"]


CHANGES = [
    (holder("x0", "a", 60).scheduler("other"), "b,60,0:"),
    (holder("x0", "a", 1, cores=100).scheduler("other"), "b,60,0:"),
    (gpu_node("n0", registration("c")), "c,60,0:"),
    (gpu_node("n0", registration("a", memory=50) + registration("b")), "b,60,0:"),
]


@pytest.mark.parametrize(("change", "expected"), CHANGES)
async def test_a_share_that_is_lost_before_the_bind_is_chosen_again(change, expected):
    rig = VgpuRig("ab")
    rig.submit(gpu_pod("a0", share(60)))
    proceed = await in_pre_bind(rig, "a0")
    rig.put(change)
    proceed.set_result(None)
    await rig.scheduler.settle()
    assert rig.shares("a0") == [None]
    await rig.turn()
    assert rig.shares("a0") == [expected]


@pytest.mark.parametrize(("change", "expected"), CHANGES)
async def test_a_share_that_is_lost_during_the_session_is_chosen_again(change, expected):
    rig = VgpuRig("ab")
    rig.submit(gpu_pod("a0", share(60)))
    async with rig.suspended_session():
        rig.put(change)
    assert rig.shares("a0") == [None]
    await rig.turn()
    assert rig.shares("a0") == [expected]


async def test_a_pod_is_not_bound_without_cards_to_a_node_that_registers_meanwhile():
    rig = VgpuRig()
    rig.put(gpu_node("n0", None))
    rig.submit(gpu_pod("a0", share(60)))
    async with rig.suspended_session():
        rig.put(gpu_node("n0", registration("a")))
    await rig.turn()
    assert rig.shares("a0") == ["a,60,0:"]


def victim(name, card, memory):
    return holder(name, card, memory).terminating().condition("DisruptionTarget", "True", "PreemptionByScheduler")


def evicting_rig(action):
    """Return two cards that the group "l" uses to 60%, and a more important or more deserving pod that needs 70%."""
    rig = VgpuRig("ab", conf=conf(f"enqueue, allocate, {action}"))
    rig.add_queue("other")
    rig.add_custom(POD_GROUPS, "l", spec={"minMember": 1, "queue": "other" if action == "reclaim" else "default"})
    rig.put(holder("l0", "a", 60), holder("l1", "b", 60))
    if action == "reclaim":
        rig.add_queue("other", capability={"cpu": "1"})
    return rig


@pytest.mark.parametrize("action", ["preempt", "reclaim"])
async def test_evictions_free_a_card_although_the_node_has_enough_in_total(action):
    rig = evicting_rig(action)
    rig.submit(gpu_pod("g0", share(70)), priorityClassName="high")
    await rig.turn()
    (name,) = rig.writer.deleted
    card = {"l0": "a", "l1": "b"}[name]
    for state in (holder(name, card, 60), victim(name, card, 60)):
        rig.put(state)
        rig.runner.invalidate()
        await rig.turn()
        assert (rig.writer.deleted, rig.shares("g0"), list(rig.runner.last.pipelined)) == (
            [name],
            [None],
            ["default/g0"],
        )
    rig.delete(holder(name, card, 60))
    await rig.turn()
    assert rig.shares("g0") == [f"{card},70,0:"]


@pytest.mark.parametrize("action", ["preempt", "reclaim"])
@pytest.mark.parametrize("pod", [gpu_pod("g0", share(101)), gpu_pod("g0", share(70), notes={vgpu.USE_TYPE: "T4"})])
async def test_nothing_is_evicted_for_a_pod_that_no_card_can_take(action, pod):
    rig = evicting_rig(action)
    rig.submit(pod, priorityClassName="high")
    await rig.turn()
    assert (rig.writer.deleted, rig.runner.last.errors) == ([], [])


@pytest.mark.parametrize("action", ["preempt", "reclaim"])
async def test_a_pod_that_no_card_can_take_does_not_keep_a_similar_one_from_evicting(action):
    rig = evicting_rig(action)
    rig.submit(gpu_pod("f0", share(70), notes={vgpu.USE_TYPE: "T4"}), priorityClassName="high")
    rig.submit(gpu_pod("g0", share(70)), priorityClassName="high")
    await rig.turn()
    assert list(rig.runner.last.pipelined) == ["default/g0"]


@pytest.mark.parametrize(("cards", "expected"), [(["ab"], "b,60,0:"), (["a", "b"], "b,60,0:"), (["a"], None)])
async def test_a_free_card_is_preferred_to_that_of_a_victim(cards, expected):
    rig = VgpuRig(*cards, conf=conf(ScheduleWeight=10))
    rig.put(holder("h0", "a", 10), victim("h1", "a", 60))
    rig.submit(gpu_pod("g0", share(60)))
    await rig.turn()
    assert rig.shares("g0") == [expected]


async def test_a_pod_that_its_owner_deleted_holds_no_share():
    rig = VgpuRig("a")
    rig.put(holder("h0", "a", 60).terminating())
    rig.submit(gpu_pod("g0", share(60)))
    await rig.turn()
    assert rig.shares("g0") == ["a,60,0:"]


def with_topology(text):
    return text.replace('{"name": "predicates"}', '{"name": "network-topology-aware"}, {"name": "predicates"}')


async def test_the_trials_of_a_topology_search_keep_nothing():
    rig = VgpuRig("a", conf=with_topology(conf()))
    rig.add_custom(
        HYPER_NODES, "rack", spec={"tier": 1, "members": [{"type": "Node", "selector": {"exactMatch": {"name": "n0"}}}]}
    )
    rig.submit(gpu_pod("g0", share(60)), gpu_pod("g1", share(40)), networkTopology={"mode": "soft"})
    await rig.turn()
    assert rig.shares("g0", "g1") == ["a,60,0:", "a,40,0:"]


@pytest.mark.parametrize("action", ["preempt", "reclaim"])
async def test_gang_evictions_free_a_card(action):
    rig = evicting_rig(action)
    rig.runner.set_conf(parse_conf(conf(f"enqueue, allocate, gang{action}"), "test"))
    rig.submit(gpu_pod("g0", share(70)), priorityClassName="high")
    await rig.turn()
    assert (len(rig.writer.deleted), list(rig.runner.last.pipelined)) == (1, ["default/g0"])
