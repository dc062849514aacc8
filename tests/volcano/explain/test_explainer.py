"""A pod is evaluated through its group."""

from tests.builders import pod
from tests.cycle.group.rig import member
from tests.volcano.explain.rig import ExplainRig


async def test_a_pod_that_fits_is_not_schedulable_without_its_gang():
    rig = ExplainRig(1)
    rig.add_gang("g", 2)
    evaluations = [await rig.api.evaluate("default", name) for name in ("g0", "g1")]
    assert {one.decision.summary.result for one in evaluations} == {"Unschedulable"}
    assert "fits on n0, but waits for the rest of its group" in evaluations[0].decision.summary.message
    assert ["lowerMinMember" in {help_.kind for help_ in one.group.helps} for one in evaluations] == [True, False]


async def test_a_member_beyond_the_minimum_gets_its_own_suggestions():
    rig = ExplainRig(8)
    rig.add_queue("default", capability={"cpu": "1"})
    rig.add_running("g", 1)
    rig.put(member("g", 1))
    group = (await rig.api.evaluate("default", "g1")).group
    assert (group.result, group.blockers[0].limit, group.helps[0].change["cpu"]) == ("Scheduled", "capability", "2")


async def test_pods_without_a_group_and_ordinary_pods():
    rig = ExplainRig(1)
    rig.put(pod("bare").scheduler("volcano"), pod("plain").cpu("2"))
    assert (
        "no controller has created a PodGroup for it"
        in (await rig.api.evaluate("default", "bare")).decision.summary.message
    )
    assert (await rig.api.evaluate("default", "plain")).why_not is not None
