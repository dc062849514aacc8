"""Verdicts, members and blockers."""

from tests.cycle.group.rig import PREEMPTING
from tests.volcano.explain.rig import ExplainRig


async def test_the_members_that_do_not_fit_are_named():
    rig = ExplainRig(3, 3)
    rig.add_gang("g", 3, cpu=2)
    view = rig.explain()
    assert view.sentence == "default/g cannot start: it needs 3 members, and 2 found room"
    assert [(one.state, one.count) for one in view.members] == [("Fits", 2), ("Unschedulable", 1)]
    assert "Insufficient cpu" in view.members[1].reason


async def test_a_group_is_scheduled_as_soon_as_its_binds_start():
    rig = ExplainRig(2)
    rig.add_gang("g", 2)
    assert rig.explain().result == "Admitted"
    for task in rig.runner.cache.tasks.values():
        rig.state.assume(task.pod, "n0")
    view = rig.explain()
    assert (view.result, view.tried, view.blockers, rig.api.pending().total) == ("Scheduled", 0, (), 0)


async def test_a_group_that_preempts_is_pipelined():
    rig = ExplainRig(2, conf=PREEMPTING)
    rig.add_running("low", 1)
    rig.add_gang("g", 2, priorityClassName="high")
    assert rig.explain().result == "Pipelined"


async def test_a_group_without_pods_only_has_to_be_enqueued():
    rig = ExplainRig(8)
    rig.add_gang("g", 0, minMember=2, minResources={"cpu": "4"})
    assert rig.explain().result == "Admitted"
    rig.add_queue("default", capability={"cpu": "3"})
    assert [one.sentence for one in rig.explain().blockers] == [
        "queue default would exceed its capability (CPU: 4 > 3)"
    ]


async def test_an_invalid_field_is_the_blocker():
    rig = ExplainRig(8)
    rig.add_gang("g", 1, networkTopology={"mode": "strict"})
    view = rig.explain()
    assert (view.result, view.tried) == ("Unschedulable", 0)
    assert "networkTopology" in view.blockers[0].sentence
