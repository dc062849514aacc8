"""Combinations of changes, and the limits of the search."""

from scheduler.explain.steps import in_one_go
from scheduler.volcano.explain.explainer import GroupExplainer
from scheduler.volcano.kinds import QUEUES
from tests.builders import node
from tests.volcano.explain.rig import ExplainRig


async def test_obstacles_behind_each_other_are_all_removed():
    rig = ExplainRig(2)
    rig.add_custom(QUEUES, "default", spec={"capability": {"cpu": "1"}}, status={"state": "Closed"})
    rig.add_gang("g", 0, minMember=4, minResources={"cpu": "4"})
    assert [one.sentence for one in rig.explain().helps] == [
        "opening queue default and raising spec.capability of queue default to cpu=4 and adding 1 node like n0"
    ]


async def test_the_search_is_bounded_by_sessions_and_time():
    rig = ExplainRig(4)
    rig.add_gang("g", 9)
    assert rig.explain().not_tried == ()
    assert rig.explain(seconds=0).tried == 0
    view = rig.explain(dry_runs=2)
    assert [one.change for one in view.helps] == [{"minMember": "4"}]  # The first success is still made minimal.
    assert f"stopped after {view.tried} dry runs" in view.not_tried[0]


async def test_nothing_is_suggested_if_the_group_fits_anyway_by_the_end():
    rig = ExplainRig(1)
    rig.add_gang("g", 2)
    steps = GroupExplainer(rig.scheduler, rig.runner).group("default/g")
    next(steps)
    rig.put(node("large").capacity(cpu="8"))
    view = in_one_go(steps)
    assert view.helps == ()
    assert "stopped waiting" in view.not_tried[0]
