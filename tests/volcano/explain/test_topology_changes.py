"""Explanations and advice for groups with a network topology."""

import pytest

from scheduler.api.hypernodes import HYPER_NODES
from tests.cycle.group.rig import CONF, member
from tests.volcano.explain.rig import ExplainRig
from tests.volcano.topology.harness import exactly, hard, parts


def two_racks(size, **spec):
    rig = ExplainRig(2, 1, conf=CONF.replace("{name: nodeorder}", "{name: network-topology-aware}"))
    for name, tier, members in [("a", 1, exactly("Node", "n0")), ("b", 1, exactly("Node", "n1"))]:
        hyper_node = {"metadata": {"name": name}, "spec": {"tier": tier, "tierName": "rack", "members": members}}
        rig.scheduler.state.set_object(HYPER_NODES.key, HYPER_NODES.stored(hyper_node))
    rig.add_gang("g", size, **spec)
    rig.put(*(member("g", index).label(part="0") for index in range(size)))
    return rig


@pytest.mark.parametrize(
    ("spec", "whose"),
    [
        ({"networkTopology": hard(1)}, "the group"),
        ({"networkTopology": {"highestTierName": "rack"}}, "the group"),
        ({"subGroupPolicy": parts(3, 1, hard(1))}, "policy p"),
    ],
)
async def test_the_closest_hypernode_is_examined_and_a_higher_tier_is_suggested(spec, whose):
    view = two_racks(3, **spec).explain()
    assert "the closest is a (tier 1), which takes 2 of 3 pending members and lacks 1 CPU" in view.blockers[0].sentence
    assert view.facts[0].startswith("In HyperNode=a, beside 2 other members")
    (raised,) = [one for one in view.helps if one.kind == "raiseTier"]
    assert f"raising highestTierAllowed of {whose} from 1 to 2 (any nodes)" in raised.sentence


async def test_incomplete_sub_groups_are_named_as_the_cause():
    view = two_racks(3, minMember=1, subGroupPolicy=parts(4, 1)).explain()
    assert view.sentence.endswith("and 3 found room, but not in enough complete sub-groups")


async def test_room_is_not_counted_for_two_sub_groups():
    rig = two_racks(8, subGroupPolicy=parts(4, 2, hard(1)))
    rig.put(*(member("g", index).label(part="1") for index in range(4)))
    assert rig.explain().fit == 2


async def test_a_limit_without_effect_is_stated():
    view = two_racks(3, networkTopology={"highestTierName": "rak"}).explain()
    assert view.facts == ('The hard network topology has no effect: no HyperNode has the tier name "rak"',)
