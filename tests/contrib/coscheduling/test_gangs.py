"""Membership, queue order, and what happens to a gang after failures."""

import pytest

from scheduler.client.kinds import PODS
from tests.contrib.coscheduling.rig import group, members, node, pod, stored


@pytest.mark.parametrize(
    ("manifests", "order"),
    [
        ([pod("a"), pod("b", priority=1)], "ba"),
        ([group("g", 1), pod("a", "g"), pod("b", priority=1)], "ba"),
        ([group("g", 1), pod("a"), pod("b", "g")], "ba"),
        ([group("g", 1, age=-5), pod("a", "g"), pod("b")], "ba"),
        ([group("g", 1, age=5), group("h", 1, age=9), pod("a", "g"), pod("b", "h")], "ba"),
        ([group("g", 1, age=5), group("h", 1, age=9), pod("a", "g", priority=1), pod("b", "h")], "ab"),
        ([group("g", 1), group("h", 1), pod("b", "g"), pod("a", "h")], "ab"),
        ([pod("b"), pod("a", "missing")], "ab"),
    ],
)
async def test_queue_order(start, manifests, order):
    rig = start(node("n", 2), *manifests)
    await rig.step(2)
    assert "".join(rig.tried) == order


async def test_a_retried_pod_keeps_the_place_of_its_first_attempt(start):
    rig = start(node("n"), pod("z-old", cpu=2))
    rig.now += 1
    rig.put(pod("new", cpu=2))
    rig.now += 1
    await rig.step()
    rig.now += 60
    rig.put(node("big", 2))
    await rig.step()
    assert rig.bound == ["z-old"]


async def test_a_late_pod_group_reorders_its_members(start):
    rig = start(node("n", 2), pod("a"), pod("b", "g"))
    rig.put(group("g", 1))
    await rig.step(2)
    assert rig.tried == ["b", "a"]


async def test_a_failed_group_moves_behind_the_others(start):
    rig = start(
        node("n"), group("big", 3, age=9), group("small", 1, age=5), *members("big", 3, cpu=2), pod("s", "small")
    )
    await rig.step(2)
    assert rig.tried == ["big-0", "s"]


async def test_a_terminating_pod_is_no_member(start):
    rig = start(node("n", 9), group("g", 2), pod("old", "g", nodeName="n"), pod("new", "g"))
    rig.terminate("old")
    await rig.step()
    assert "current pods number: 1, minMember of group: 2" in rig.message("new")
    rig.put(pod("newer", "g"))
    await rig.step()
    assert (rig.waiting, rig.bound) == (["newer"], ["old"])


async def test_a_waiting_member_that_terminates_releases_the_others(start):
    rig = start(node("n", 9), group("g", 3), *members("g", 4))
    await rig.step(2)
    rig.terminate("g-0")
    await rig.settle()
    assert "rejection in Unreserve" in rig.message("g-1")
    await rig.step(3)
    assert rig.bound == ["g-1", "g-2", "g-3"]


async def test_a_relabelled_pod_changes_its_group(start):
    rig = start(node("n", 9), group("g", 2), group("h", 2), pod("a", "g", nodeName="n"), pod("b", "g"), pod("c", "h"))
    rig.put(pod("a", "h", nodeName="n"))
    await rig.step(2)
    assert rig.bound == ["a", "c"]


async def test_a_rejected_member_does_not_count_before_it_is_unreserved(start):
    rig = start(node("n", 9), group("g", 2), pod("a", "g"), pod("b", "g", cpu=99), pod("c", "g"))
    for _ in range(3):
        assert rig.scheduler.schedule_next()
    await rig.settle()
    assert (rig.tried, rig.bound) == (["a", "b", "c"], [])


async def test_a_member_whose_node_was_deleted_does_not_count(start):
    rig = start(node("n"), group("g", 2), *members("g", 2))
    await rig.step()
    rig.scheduler.state.remove_node("n")
    rig.put(node("m"))
    await rig.step()
    assert rig.bound == []


async def test_a_new_leader_completes_a_partly_bound_gang_first(start):
    fresh = [group("fresh", 2, age=999), *members("fresh", 2)]
    rig = start(node("n", 3), *fresh, group("g", 3), pod("g-0", "g", nodeName="n"), pod("g-1", "g"), pod("g-2", "g"))
    await rig.step(4)
    assert rig.bound == ["g-0", "g-1", "g-2"]


@pytest.mark.parametrize("name", ["g-0", "g-1"])
async def test_a_failed_bind_keeps_its_node_until_the_gang_is_complete(start, name):
    rig = start(node("n", 2), group("g", 2), *members("g", 2), pod("stranger"))
    rig.writer.refusals[name] = 2
    for _ in range(2):
        await rig.step(4)
        assert len(rig.bound) == 1
        assert rig.pod(name).status.nominated_node_name == "n"
        rig.now += 20
        rig.scheduler.queue.flush_backoff()
    await rig.step(4)
    assert rig.bound == ["g-0", "g-1"]


async def test_a_freed_slot_goes_to_the_gang_that_lost_a_member(start):
    running = [group("g", 2), *members("g", 2, nodeName="n")]
    rig = start(node("n", 2), *running, group("older", 1, age=999), pod("stranger", "older"))
    rig.put(pod("g-2", "g"))
    rig.cluster.delete(PODS, "default", "g-1")
    await rig.step(2)
    assert rig.bound == ["g-0", "g-2"]


async def test_two_gangs_do_not_block_each_other_past_the_timeout(start):
    pair = [group("a", 4), group("b", 4), *(pod(f"{i}{name}", name) for i in range(4) for name in "ab")]
    rig = start(node("n", 4), *pair, podGroupRejectPercentage=100)
    await rig.step(12)
    assert (rig.waiting, rig.bound) == (["0a", "0b", "1a", "1b"], [])
    rig.scheduler.waiting.get("default.0a").reject("Coscheduling", "timeout")
    await rig.settle()
    await rig.step(2)
    assert (rig.waiting, rig.bound) == ([], ["0b", "1b", "2b", "3b"])


@pytest.mark.parametrize(
    ("done", "job", "admitted"), [(2, "job", True), (1, "job", False), (2, "earlier", False), (3, "job", False)]
)
async def test_succeeded_members_count_for_a_replacement_from_the_same_unfinished_job(start, done, job, admitted):
    rig = start(node("n", 9), group("g", 3), pod("replacement", "g", job="job"))
    await rig.step()
    for manifest in members("g", done, job=job, phase="Succeeded", nodeName="n"):
        rig.scheduler.handle.pod_index.on_finished(None, stored(manifest))
    await rig.step()
    assert rig.bound == ["replacement"] * admitted
