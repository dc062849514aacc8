"""The resources of queues."""

import pytest

from tests.cycle.group.rig import CONF
from tests.volcano.explain.rig import HIERARCHY, ExplainRig


async def queues(rig):
    return {queue.name: queue for queue in (await rig.api.queues()).queues}


async def test_a_dry_run_does_not_count_as_allocated():
    rig = ExplainRig(8)
    rig.add_running("old", 1)
    rig.add_gang("g", 3)
    queue = (await queues(rig))["default"]
    assert (queue.deserved, queue.allocated, queue.pending) == ({"cpu": 4000}, {"cpu": 1000}, {"cpu": 3000})
    assert (queue.share, queue.waiting) == (0.25, ("default/g",))
    await rig.turn()
    queue = (await queues(rig))["default"]
    assert (queue.allocated, queue.pending, queue.waiting) == ({"cpu": 4000}, {}, ())


@pytest.mark.parametrize(("conf", "allocated"), [(HIERARCHY, {"cpu": 3000}), (CONF, {})], ids=["hierarchy", "flat"])
async def test_a_parent_includes_its_children_only_in_a_hierarchy(conf, allocated):
    rig = ExplainRig(8, conf=conf)
    rig.add_queue("root")
    rig.add_queue("q", parent="root")
    rig.add_running("a", 1)
    rig.add_running("b", 2, queue="q")
    assert (await queues(rig))["root"].allocated == allocated


async def test_a_missing_queue_shows_what_waits_for_it():
    rig = ExplainRig(8)
    rig.add_gang("g", 0, minMember=1, queue="typo", minResources={"nvidia.com/gpu": "2"})
    queue = (await queues(rig))["typo"]
    assert (queue.state, queue.pending) == ("Missing", {"nvidia.com/gpu": 2})
