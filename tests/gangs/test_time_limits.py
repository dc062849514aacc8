"""Searches that take too long, on a clock that only filters advance."""

from __future__ import annotations

from itertools import pairwise

import pytest

from scheduler.client.kinds import PODS
from scheduler.framework.per_node import NodeFilterPlugin
from scheduler.gangs.time_limits import SlowSearches
from tests.cycle.rig import Clock
from tests.gangs.rig import IN_ONE_RACK, GangRig, machine, member, members, plain

CONTINUES = "pod group preemption: the choice of victims continues in the next attempt, so that other pods go first"


class Slow(NodeFilterPlugin):
    """Accepts every node. Each cycle of a member takes `seconds`."""

    name = "Slow"
    seconds, cycles, clock = 0.0, 0, None

    def filter_node(self, cycle, node):
        if cycle.pod.group and not cycle.data.setdefault("slow", []):
            cycle.data["slow"].append(node)
            self.cycles += 1
            self.clock.advance(self.seconds)


def slow_rig(seconds, **options):
    plugin = Slow()
    rig = GangRig(plugins={"Slow": lambda _args, _handle: plugin}, checked=False, **options)
    plugin.seconds, plugin.clock = seconds, rig.clock
    return rig, plugin


def preempting(seconds):
    """Return four full nodes, each of which must lose two of its four pods to a member."""
    rig, plugin = slow_rig(seconds)
    rig.put(*(machine(f"n{index}", 4) for index in range(4)))
    rig.put(*(plain(f"p{index}", index % 3).on(f"n{index // 4}") for index in range(16)))
    rig.group("train", 4, priority=9)
    rig.put(*(pod.cpu("2").host_port(80) for pod in members("train", 4, 9)))
    return rig, plugin


async def until_scheduled(rig):
    for _ in range(20):
        await rig.retry()
        if rig.verdict("train")[1] == "Scheduled":
            return
    pytest.fail(f"not scheduled: {rig.verdict('train')}")


async def test_other_pods_are_placed_before_a_slow_choice_of_victims_continues_to_the_same_result():
    (quick, unhindered), (rig, plugin) = preempting(0), preempting(0.5)
    await until_scheduled(quick)
    await rig.step()
    assert rig.verdict("train")[2].endswith(CONTINUES)
    assert len(rig.bound()) == 16
    rig.put(plain("other", 9).cpu("0"))
    await rig.step()
    assert rig.node_of("other")
    await until_scheduled(rig)
    assert rig.bound().keys() == {*quick.bound(), "other"}
    assert plugin.cycles <= unhindered.cycles + 3 * 4


async def test_a_choice_starts_again_if_its_placement_is_lost():
    rig, _ = preempting(0.5)
    await rig.step()
    rig.put(plain("owner", 9).cpu("0").host_port(80).on("n0"))
    await rig.retry()
    await rig.retry()
    assert rig.verdict("train")[2].endswith("minCount (4) cannot be satisfied: 3 scheduled, 0 remaining")
    assert len(rig.bound()) == 17


async def test_a_pod_that_arrives_during_a_choice_is_a_possible_victim():
    rig, _ = preempting(0.5)
    await rig.step()
    rig.put(plain("late", 8).cpu("0").host_port(80).on("n0"))
    await until_scheduled(rig)
    assert "late" not in rig.bound()


async def test_a_choice_starts_again_if_the_members_change():
    rig, _ = preempting(0.5)
    await rig.step()
    rig.cluster.delete(PODS, "default", "train-3")
    rig.group("train", 3, priority=9)
    await until_scheduled(rig)
    assert len(rig.bound()) == 16 - 6 + 3


async def test_a_choice_starts_again_if_the_gang_needs_more_members_than_it_placed():
    rig, _ = preempting(0.5)
    rig.put(member("train-4", 9).host_port(80))
    await rig.step()
    rig.group("train", 5, priority=9)
    for _ in range(4):
        await rig.retry()
    assert len(rig.bound()) == 16


@pytest.mark.parametrize("victims", [0, 4])
async def test_a_slow_search_is_given_up_and_repeated_with_more_time_after_a_pause(victims):
    rig, plugin = slow_rig(4)
    rig.put(machine("a", 4), *(plain(f"p{index}").on("a") for index in range(victims)))
    rig.group("train", 4, priority=9)
    rig.put(*members("train", 4, 9))
    await rig.step()
    message = "the search for nodes was given up after 10s so that other pods are scheduled, and is repeated after 20s"
    assert (rig.verdict("train")[1:], rig.message("train-3")) == (("Unschedulable", message), message)
    assert (len(rig.state.pods), rig.state.nodes.pod_count[0]) == (victims, victims)
    await rig.retry()
    assert plugin.cycles == 3
    await until_scheduled(rig)


async def test_a_slow_search_through_domains_settles_for_one_that_it_has_tried():
    rig, plugin = slow_rig(1, topology=True)
    rig.put(*(machine(f"n{index}", 1, f"r{index}") for index in range(30)))
    rig.group("train", 1, **IN_ONE_RACK)
    rig.put(member("train-0"))
    await rig.step()
    assert (rig.verdict("train")[1], plugin.cycles) == ("Scheduled", 6)


async def test_every_member_and_victim_shows_the_watchdog_progress():
    rig, _ = preempting(0.25)
    renewed = [rig.clock()]
    rig.scheduler.lock.renew = lambda: renewed.append(rig.clock())
    await rig.step()

    assert max(later - earlier for earlier, later in pairwise([*renewed, rig.clock()])) == 0.25


@pytest.mark.parametrize(("has_extenders", "limits"), [(False, [10, 20, 40, 80, 80]), (True, [10, 20, 40, 80, 160])])
def test_the_limit_doubles_and_is_forgotten_with_the_group(has_extenders, limits):
    slow = SlowSearches(clock := Clock())
    for expected in limits:
        deadline = slow.deadline("uid", has_extenders=has_extenders)
        assert deadline.seconds == expected
        slow.give_up("uid", deadline)
        assert (bool(slow.why_paused("uid")), slow.why_paused("other")) == (True, "")
        clock.advance(2 * expected)
        assert not slow.why_paused("uid")
    clock.advance(3600)
    assert slow.deadline("uid", has_extenders=has_extenders).seconds == 10
