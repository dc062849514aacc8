"""The Volcano profile's pods in the views of pods."""

import pytest

from scheduler.explain.explanation import explain, story
from tests.builders import node, pod
from tests.cycle.group.rig import CONF, member
from tests.explain.text.test_groups import lines
from tests.volcano.explain.rig import ExplainRig


async def test_pending_pods_are_listed_counted_and_found():
    rig = ExplainRig(4)
    rig.add_queue("default", capability={"cpu": "2"})
    rig.add_gang("g", 3)
    rig.put(pod("plain").cpu("9"), pod("bare").scheduler("volcano"))
    assert rig.api.pending().groups[0].cause == "not tried yet"
    await rig.turn()
    pending, view = rig.api.pending(), rig.api.pod("default", "g1")
    gang = pending.groups[0]
    assert (pending.total, gang.owner, gang.count, gang.plugins) == (5, "PodGroup/g", 3, ("proportion",))
    assert gang.cause == view.latest.summary.message == "queue default would exceed its capability (CPU: 3 > 2)"
    assert (view.state, view.pod_group) == ("Pending", "default/g")
    assert rig.api.overview().queues["unschedulable"] == 5
    assert rig.api.find("g1", 5).pod_count == 1


async def test_a_placed_pod_shows_the_scores_of_its_session():
    rig = ExplainRig(2, 8)
    rig.add_gang("g", 1)
    await rig.turn()
    view = rig.api.pod("default", "g0")
    scores = view.placement.scores
    assert scores["n1"]["nodeorder"] > scores["n0"]["nodeorder"]
    text = lines(story(explain(view, time="", evaluation=await rig.api.evaluate("default", "g0"))))
    assert text[:3] == ["default/g0 is on n1", "2 nodes fit when it was placed", "PLUGIN n1 n0"]


@pytest.mark.parametrize("scorer", ["leaststranded", "binpack"])
async def test_leaststranded_says_what_a_placement_preserves(scorer):
    rig, gpu = ExplainRig(conf=CONF.replace("nodeorder", scorer)), "nvidia.com/gpu"
    rig.put(*(node(name).capacity({"cpu": "8", "memory": "8Gi", "pods": "9", gpu: "8"}) for name in ("n0", "n1")))
    rig.add_gang("g", 2)
    rig.put(pod("old").cpu("1").requests({gpu: "1"}).on("n1"), *(member("g", i).requests({gpu: "1"}) for i in (0, 1)))
    await rig.turn()
    text = lines(story(explain(rig.api.pod("default", "g0"), time="", evaluation=None)))
    sentence = f"leaststranded: placing it on n1 preserves a whole node with 8 {gpu} (n0)"
    assert (text[0], sentence in text) == ("default/g0 is on n1", scorer == "leaststranded")


async def test_the_example_of_a_gang_is_a_member_that_does_not_fit():
    rig = ExplainRig("1500m", "1500m")
    rig.add_gang("g", 3)
    await rig.turn()
    states = {key: members.state for members in rig.explain().members for key in members.pods}
    assert (states["default/g0"], states[rig.api.pending().groups[0].example]) == ("Fits", "Unschedulable")


@pytest.mark.parametrize(
    ("change", "plugins"),
    [
        (pod("other").cpu("1").on("n0"), ("NodeResourcesFit",)),
        (node("n0").taint("gpu"), ("NodeResourcesFit", "TaintToleration")),
        (member("g", 0).node_selector(disk="ssd"), ("NodeAffinity", "NodeResourcesFit")),
        (member("g", 0).volume("data", persistentVolumeClaim={"claimName": "missing"}), ("predicates",)),
    ],
)
async def test_a_gang_is_blocked_by_the_filters_that_reject_its_nodes(change, plugins):
    rig = ExplainRig(2, "500m")
    rig.add_gang("g", 2)
    rig.put(change)
    await rig.turn()
    assert rig.api.pending().groups[0].plugins == plugins
