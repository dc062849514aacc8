"""The bound on a group's placeable pods, compared with an exhaustive search."""

from functools import cache

import pytest
from hypothesis import given
from hypothesis import strategies as st

from scheduler.framework.preemption_guards import PreemptionGuard, guard_preemption, set_scope
from scheduler.plugins.defaultpreemption.group_room import most_placeable
from tests.builders import info, node, pod, state
from tests.plugins.defaultpreemption.attempts import profile_of, rejected, there

SIZES = st.tuples(st.integers(1, 4), st.integers(1, 4))


def bound(cluster, members, wanted=None):
    profile = profile_of(cluster)
    cycle, _ = rejected(cluster, pod("asking").cpu("99").priority(10), profile)
    guard_preemption(cycle, PreemptionGuard())
    set_scope(cycle, profile.post_filter, profile.filter)
    before = [(one.uid, one.node_name, one.row) for one in cluster.pods]
    found = most_placeable(cycle, [info(one.priority(10), cluster) for one in members], wanted or len(members))
    assert sorted((one.uid, one.node_name, one.row) for one in cluster.pods) == sorted(before)
    return found


@cache
def best(free, sizes):
    if not sizes:
        return 0
    (cpu, memory), rest = sizes[0], sizes[1:]
    placed = [
        1 + best((*free[:index], (room[0] - cpu, room[1] - memory), *free[index + 1 :]), rest)
        for index, room in enumerate(free)
        if room[0] >= cpu and room[1] >= memory
    ]
    return max([best(free, rest), *placed])


@given(st.lists(SIZES, min_size=1, max_size=3), st.lists(SIZES, min_size=1, max_size=5), st.booleans())
def test_the_bound_is_never_too_low_and_is_exact_for_one_template(free, sizes, uniform):
    sizes = sizes[:1] * len(sizes) if uniform else sizes
    nodes, running = [], []
    for index, (cpu, memory) in enumerate(free):
        nodes.append(node(f"n{index}").capacity(cpu=str(cpu + 1), memory=f"{memory}Gi"))
        running += [there(f"high{index}", f"n{index}", priority=10), there(f"low{index}", f"n{index}", cpu=str(cpu))]
    members = [pod(f"m{index}").cpu(str(cpu)).memory(f"{memory}Gi") for index, (cpu, memory) in enumerate(sizes)]
    found, exact = bound(state(nodes, running), members), best(tuple(free), tuple(sizes))
    assert found == exact if uniform else exact <= found <= len(sizes)


def test_terminating_pods_count_as_gone():
    cluster = state([node("n").capacity(cpu="2")], [there("leaving", "n", cpu="2", priority=99).terminating()])
    assert bound(cluster, [pod("a").cpu("1"), pod("b").cpu("1")]) == 2


@pytest.mark.parametrize(("pool", "expected"), [("a", 2), ("none", 1)])
def test_each_member_has_its_own_constraints(pool, expected):
    cluster = state([node("n").capacity(cpu="2").label({"pool": "a"})])
    assert bound(cluster, [pod("a").cpu("1"), pod("b").cpu("1").set("spec.nodeSelector", {"pool": pool})]) == expected


def test_a_small_group_disturbs_only_a_part_of_the_cluster():
    class Removals:
        count = 0

        def on_pod(self, _pod, sign):
            self.count += sign < 0

    names = [f"n{index}" for index in range(200)]
    cluster = state([node(name).capacity(cpu="1") for name in names], [there(f"on-{name}", name) for name in names])
    removals = Removals()
    cluster.pods.subscribe(removals.on_pod)
    assert bound(cluster, [pod(f"m{index}").cpu("1") for index in range(4)], 3) == 3
    assert removals.count < 50
