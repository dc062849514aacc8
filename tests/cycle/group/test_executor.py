"""A plan is checked against the changes that arrived during its session."""

import pytest

from tests.builders import node, pod
from tests.cycle.group.rig import GroupRig, member, preempting_rig


@pytest.mark.parametrize(
    ("verb", "item", "reason"),
    [
        ("put", pod("other").cpu("2").on("n0"), "Insufficient cpu"),
        ("put", node("n0").capacity(cpu="3").taint("broken"), "taint"),
        ("put", member("g", 1).terminating(), "no longer pending"),
        ("put", member("g", 1).set("status.phase", "Failed"), "no longer pending"),
        ("put", member("g", 1, cpu=3), "Insufficient cpu"),
        ("delete", member("g", 1), "no longer pending"),
        ("delete", node("n0"), "node was deleted"),
    ],
)
async def test_a_gang_that_no_longer_fits_binds_nothing(verb, item, reason):
    rig = GroupRig(3)
    rig.add_gang("g", 2)
    rig.put(member("g", 2).priority(-1))  # last and beyond minMember, so it has a commit of its own
    async with rig.suspended_session():
        getattr(rig, verb)(item)
    assert (rig.bound() - {"other"}, dict(rig.state.assumed), rig.runner.last.binds) == (set(), {}, {})
    assert reason in rig.runner.last.jobs["default/g"].holds[0].message


async def test_a_gang_that_still_fits_is_bound():
    rig = GroupRig(3)
    rig.add_gang("g", 2)
    async with rig.suspended_session():
        rig.put(pod("other").cpu("1").on("n0"))
    assert rig.bound() == {"g0", "g1", "other"}


async def test_nothing_is_evicted_for_a_gang_that_lost_a_member():
    rig = preempting_rig()
    async with rig.suspended_session():
        rig.delete(member("g", 1))
    assert (rig.writer.deleted, len(rig.state.nominations)) == ([], 0)


@pytest.mark.parametrize(("changed", "bound"), [(False, {"g0", "g2"}), (True, {"g0"})])
async def test_a_pipelined_member_counts_for_topology_spread_unless_the_cluster_changed(changed, bound):
    rig = GroupRig(1, 4)
    rig.put(pod("leaving").cpu("1").on("n0").terminating())
    rig.add_gang("g", 1)
    labels, rule = {"app": "g"}, {"topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "DoNotSchedule"}
    rules = [{"maxSkew": 1, "labelSelector": {"matchLabels": labels}, **rule}]
    for index in range(3):
        labelled = member("g", index).priority(-index).merge("metadata.labels", labels)
        rig.put(labelled.set("spec.topologySpreadConstraints", rules))
    async with rig.suspended_session():
        if changed:
            rig.put(pod("other").cpu("1").on("n1"))
    assert rig.bound() - {"leaving", "other"} == bound
