"""Safety of gangs under generated workloads, bind failures and changes during a session."""

import asyncio
from collections import Counter

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from scheduler.cycle.group import executor
from scheduler.cycle.group.verify import verify
from tests.builders import pod
from tests.cycle.group.rig import CONF, GroupRig, member

NO_GANG = CONF.replace("{name: gang, enablePreemptable: false}, ", "")


async def check_safety(cpus, capability, gangs, conf=CONF):
    """Submit (size, CPUs per member, queue, disturbance) gangs one by one, and check the cluster after each."""
    rig = GroupRig(*cpus, conf=conf)
    rig.add_queue("capped", capability={"cpu": str(capability)})
    requests, members = {}, []

    def used(node):
        return sum(requests[name][0] for name in rig.bound() if rig.node_of(name) == node)

    for number, (size, cpu, queue, disturbance) in enumerate(gangs):
        rig.add_gang(f"g{number}x", size, cpu, queue=queue)
        members.append({f"g{number}x{index}" for index in range(size)})
        requests |= dict.fromkeys(members[-1], (cpu, queue)) | {f"p{number}": (1, "")}
        if disturbance == "failed bind":
            rig.writer.failing.add(f"g{number}x0")
        async with rig.suspended_session():
            if disturbance == "foreign pod" and used("n0") < cpus[0]:
                rig.put(pod(f"p{number}").cpu("1").on("n0"))
            elif disturbance:
                rig.put(pod(f"p{number}").cpu("1"))
        await rig.run()
        rig.writer.failing.clear()
        await rig.turn()
        bound = rig.bound()
        assert all(gang <= bound or not gang & bound for gang in members), "partial gang"
        assert all(used(f"n{index}") <= limit for index, limit in enumerate(cpus)), "overcommit"
        assert sum(requests[name][0] for name in bound if requests[name][1] == "capped") <= capability, "capability"
        assert not rig.state.assumed


GANGS = st.tuples(
    st.integers(1, 4),
    st.integers(1, 3),
    st.sampled_from(["default", "capped"]),
    st.sampled_from(["", "failed bind", "foreign pod", "ordinary pod"]),
)


@settings(max_examples=60)
@given(
    st.lists(st.integers(1, 8), min_size=1, max_size=3),
    st.integers(1, 8),
    st.lists(GANGS, min_size=1, max_size=5),
    st.sampled_from(["proportion", "capacity"]),
)
def test_no_partial_gang_no_overcommit_and_no_queue_above_its_capability(cpus, capability, gangs, plugin):
    asyncio.run(check_safety(cpus, capability, gangs, CONF.replace("proportion", plugin)))


@pytest.mark.parametrize(
    ("gang", "conf", "violation"),
    [
        ((3, 1, "default", ""), NO_GANG, "partial gang"),
        ((2, 1, "capped", ""), CONF.replace("proportion", "drf"), "capability"),
        ((2, 1, "default", "foreign pod"), CONF, "overcommit"),
    ],
    ids=["gang", "proportion", "verify"],
)
async def test_the_check_finds_a_missing_safeguard(monkeypatch, gang, conf, violation):
    await check_safety([2], 1, [gang])
    monkeypatch.setattr(executor, "verify", lambda *args, **options: verify(*args, **options) and "")
    monkeypatch.setattr("scheduler.cycle.group.verify._shortage", lambda *_: "")
    with pytest.raises(AssertionError, match=violation):
        await check_safety([2], 1, [gang], conf)


async def check_progress(arrivals, conf=CONF):
    """Let the members of two gangs arrive on a cluster that fits only one gang. Each finishes once it is whole."""
    size = len(arrivals) // 2
    rig, arrived = GroupRig(*[1] * size, conf=conf), Counter()
    for gang in "ab":
        rig.add_gang(gang, 0, minMember=size)
    for gang in arrivals:
        rig.put(member(gang, arrived[gang]))
        arrived[gang] += 1
        await rig.turn()
    for _ in "ab":
        ((gang, count),) = Counter(name[0] for name in rig.bound()).most_common(1)
        assert count == size, "deadlock"
        for index in range(size):
            rig.delete(member(gang, index))
        await rig.turn()


@settings(max_examples=20)
@given(st.integers(2, 4).flatmap(lambda size: st.permutations("ab" * size)))
def test_two_gangs_do_not_deadlock(arrivals):
    asyncio.run(check_progress(arrivals))


async def test_the_check_finds_a_deadlock():
    with pytest.raises(AssertionError, match="deadlock"):
        await check_progress("abab", NO_GANG)
