"""Throttled pods stay in the active queue, and say why they wait."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from scheduler.app.neighbors import isolate_tenants
from scheduler.cycle.gauges import wire
from scheduler.explain.journey import history
from scheduler.explain.pending import pending_view
from scheduler.explain.pod_view import pod_view
from scheduler.queue.active import ActiveQueue
from scheduler.queue.throttle import Throttle
from tests.builders import node, pod
from tests.cycle.rig import Clock, Rig
from tests.cycle.test_gauges import samples
from tests.gangs.rig import GangRig, machine, members
from tests.queue.entries import entry

REASON = "waiting for its turn, because recent scheduling attempts in its namespace were slow"
STEPS = st.tuples(
    st.sampled_from(["push", "push", "remove", "pop", "wait"]),
    st.sampled_from("abc"),
    st.sampled_from("xyz"),
    st.sampled_from([0.0, 0.1, 0.6, 5.0]),
)


@given(st.lists(STEPS, max_size=60))
def test_no_pod_is_lost_or_popped_twice(steps):
    clock, expected = Clock(), {}
    throttle = Throttle(clock)
    active = ActiveQueue(lambda each: each.timestamp, throttle, lambda _entry: None)
    for action, namespace, name, seconds in steps:
        if action == "push":
            expected[namespace, name] = entry(name, seconds, pod=pod(name).set("metadata.namespace", namespace))
            active.push(expected[namespace, name])
        elif action == "remove":
            assert active.remove((namespace, name)) is expected.pop((namespace, name), None)
        elif action == "wait":
            clock.advance(seconds)
        elif (popped := active.pop()) is None:
            assert not active.ready
            assert not expected or throttle.next_change()
        else:
            assert popped is expected.pop(popped.name)
            throttle.begin(popped.pod)
            clock.advance(seconds)
            throttle.end(popped.pod, active.throttled)
        assert (len(active), sorted(each.name for each in active)) == (len(expected), sorted(expected))
        assert all(active.get(key) is each for key, each in expected.items())
    clock.advance(100)
    assert sorted(each.name for each in iter(active.pop, None)) == sorted(expected)


def slow_down(rig, seconds=10):
    """Enable the throttle as `berth run` does, and make the attempts of pods named "slow..." take that long."""
    wire(rig.scheduler)
    isolate_tenants(rig.scheduler)
    rig.queue.throttle.clock = rig.clock
    decide = rig.scheduler.algorithm.decide

    def slowly(profile, info, **options):
        rig.clock.advance(seconds if info.name.startswith("slow") else 0)
        return decide(profile, info, **options)

    rig.scheduler.algorithm.decide = slowly


async def test_a_throttled_pod_is_explained_counted_updated_and_then_bound():
    rig = Rig()
    slow_down(rig)
    rig.put(node("n"), pod("first"), pod("slow"), pod("next"), pod("gone"))
    await rig.run()
    rig.put(pod("next").label(changed="yes"))
    rig.delete(pod("gone"))
    await rig.run()
    (group,) = pending_view(rig.scheduler, rig.clock.now).groups
    assert (group.pods, group.queues, group.cause) == (("default/next",), {"active": 1}, REASON)
    view = pod_view(rig.scheduler, None, "default", "next")
    assert f"Throttled ({REASON})" in str(history(view.history, view.added))
    assert samples(rig, "berth_throttled_pods") == {(): 1}
    assert samples(rig, "berth_expensive_attempt_seconds")[()] == pytest.approx(10)
    rig.clock.advance(20)
    await rig.run()
    assert (rig.node_of("next"), len(rig.queue)) == ("n", 0)


async def test_a_rejected_pod_is_not_popped_from_backoff_during_a_rest_and_keeps_its_message():
    rig = Rig()
    slow_down(rig)
    rig.put(node("n").capacity(cpu="1"), pod("first"), pod("slow").cpu("2"))
    await rig.run()
    rig.put(node("m").capacity(cpu="2"))
    await rig.run()
    assert not rig.queue.ready
    assert rig.queue.get("default", "slow").last_message.startswith(f"{REASON}; last result: 0/1 nodes are available")
    rig.clock.advance(20)
    await rig.run()
    assert rig.node_of("slow") == "m"


async def test_a_slow_pod_group_throttles_the_next_one():
    rig = GangRig()
    slow_down(rig, 4)  # A group's search is given up after 10 s.
    rig.put(machine("a", 9))
    for name in ("first", "slow", "then"):
        rig.group(name, 2)
        rig.put(*members(name, 2))
        await rig.run()
    assert [(each.pod.name, each.last_message) for each in rig.queue.throttled()] == [
        ("then-0", REASON),
        ("then-1", REASON),
    ]
    rig.clock.advance(60)
    await rig.run()
    assert len(rig.bound()) == 6


async def test_a_scheduler_that_is_not_live_never_throttles():
    rig = Rig()
    slow_down(rig)
    rig.queue.throttle.enabled = Rig().queue.throttle.enabled
    rig.put(node("n"), pod("first"), pod("slow"), pod("next"))
    await rig.run()
    assert rig.node_of("next") == "n"
