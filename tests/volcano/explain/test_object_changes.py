"""Suggested changes to queues, groups and quotas, confirmed by real sessions."""

import pytest

from scheduler.volcano.kinds import QUEUES, RESOURCE_QUOTAS
from tests.cycle.group.rig import CONF, PREEMPTING, member
from tests.volcano.explain.rig import HIERARCHY, ExplainRig


@pytest.mark.parametrize("spec", [{}, {"minResources": {"cpu": "4"}}])
async def test_the_smallest_sufficient_capability(spec):
    rig = ExplainRig(16)
    rig.add_queue("q", capability={"cpu": "3", "memory": "1Gi"})
    rig.add_running("old", 1, queue="q", minResources={"cpu": "1"})
    rig.add_gang("g", 4, queue="q", **spec)
    helps = rig.helps()
    assert helps["raiseCapability"] == {"queue": "q", "cpu": "5"}
    assert helps["useQueue"] == {"queue": "default"}
    assert not {"addNode", "raiseWeight"} & helps.keys()
    for cpu, starts in (("4", False), ("5", True)):
        rig.add_queue("q", capability={"cpu": cpu})
        assert await rig.starts() == starts


async def test_the_smallest_sufficient_weight():
    rig = ExplainRig(8)
    rig.add_queue("q")
    rig.add_gang("other", 8)
    rig.add_gang("g", 6, queue="q")
    assert [one.sentence for one in rig.explain().blockers] == ["queue q would exceed its deserved share (CPU: 5 > 4)"]
    assert rig.helps()["raiseWeight"] == {"queue": "q", "weight": "3"}
    for weight, starts in ((2, False), (3, True)):
        rig.add_queue("q", weight=weight)
        assert await rig.starts() == starts


async def test_the_capability_of_an_ancestor():
    rig = ExplainRig(8, conf=HIERARCHY)
    rig.add_queue("root")
    rig.add_queue("team", parent="root", capability={"cpu": "2"})
    rig.add_queue("q", parent="team")
    rig.add_gang("g", 3, queue="q")
    assert [(one.limit, one.queue) for one in rig.explain().blockers] == [("capability", "team")]
    assert rig.helps()["raiseCapability"] == {"queue": "team", "cpu": "3"}


async def test_a_deserved_amount_that_allows_reclaim():
    rig = ExplainRig(4, conf=CONF.replace("proportion", "capacity").replace("backfill", "reclaim"))
    rig.add_queue("q", deserved={"cpu": "1"})
    rig.add_running("old", 4, minMember=1)
    rig.add_gang("g", 2, queue="q")
    assert rig.explain().helps[0].sentence == "raising spec.deserved of queue q to cpu=2, which evicts 2 pods"
    assert rig.writer.deleted == []


async def test_a_missing_group_then_a_missing_queue_then_a_closed_one():
    rig = ExplainRig(8)
    rig.put(member("g", 0))
    assert rig.helps() == {"createPodGroup": {"minMember": "1"}}
    rig.add_gang("g", 1, queue="q")
    assert list(rig.helps()) == ["createQueue", "useQueue"]
    rig.add_custom(QUEUES, "q", status={"state": "Closed"})
    assert list(rig.helps()) == ["openQueue", "useQueue"]


async def test_min_member_for_a_group_that_lacks_pods():
    rig = ExplainRig(8)
    rig.add_gang("g", 3, minMember=5)
    assert rig.helps() == {"lowerMinMember": {"minMember": "3"}}


async def test_a_resource_quota():
    rig = ExplainRig(8, conf=CONF.replace("proportion", "resourcequota"))
    rig.add_custom(RESOURCE_QUOTAS, "team", status={"hard": {"cpu": "2"}, "used": {"cpu": "500m"}})
    rig.add_gang("g", 0, minMember=2, minResources={"cpu": "2"})
    assert rig.helps() == {"raiseQuota": {"quota": "team", "cpu": "2500m"}}


@pytest.mark.parametrize(("conf", "helps"), [(PREEMPTING, True), (CONF, False)], ids=["preempt", "allocate"])
async def test_priority_helps_only_if_the_conf_preempts(conf, helps):
    rig = ExplainRig(2, conf=conf)
    rig.add_running("low", 1)
    rig.add_gang("g", 2)
    assert ("raisePriority" in rig.helps()) == helps
