"""One tenant's group, pod or queue does not keep another tenant's gang from being bound."""

import pytest

from scheduler.explain.steps import in_one_go
from scheduler.volcano.explain.explainer import GroupExplainer
from scheduler.volcano.kinds import POD_GROUPS, QUEUES
from scheduler.volcano.metrics import VolcanoMetrics
from scheduler.volcano.status.reporter import StatusReporter
from tests.cycle.group.rig import GroupRig, member

CONF = """
actions: enqueue, allocate, preempt, reclaim, backfill
tiers:
- plugins: [{name: priority}, {name: gang}, {name: conformance}, {name: pdb}, {name: sla}]
- plugins: [{name: overcommit}, {name: resourcequota}, {name: drf}, {name: predicates}, {name: binpack}]
- plugins: [{name: capacity, enableHierarchy: true}, {name: nodegroup, arguments: {strict: false}}]
"""
HUGE = ("9223372036854775807", "1e400", "1e2147483647", "1e-2147483648", "-1", "8Ei", "9" * 5000, "", "many")


def tenants(**queues):
    rig = GroupRig(4, conf=CONF)
    rig.add_queue("root")
    for name, parent in queues.items():
        rig.add_queue(name, parent=parent)
    return rig


async def assert_the_other_tenant_is_served(rig):
    """Also run the listeners, whose exceptions the runner would only log."""
    rig.add_gang("good", 2, minResources={"cpu": "2"})
    await rig.turn()
    assert {"good0", "good1"} <= rig.bound()
    assert not rig.runner.last.errors
    StatusReporter(rig.scheduler.handle, "volcano").publish(rig.runner.last)
    VolcanoMetrics(rig.scheduler.handle).observe(rig.runner.last)
    await rig.scheduler.settle()


@pytest.mark.parametrize("spec", [{}, {"minResources": {"cpu": "1"}}])
@pytest.mark.parametrize(
    ("queue", "parents", "cause"),
    [
        ("root", {}, 'queue "root" is not a leaf'),
        ("a", {"a": "root", "b": "a"}, 'queue "a" is not a leaf'),
        ("a", {"a": "gone"}, 'the parent "gone" of queue "a" does not exist'),
        ("b", {"a": "gone", "b": "a"}, 'the parent "gone" of queue "a" does not exist'),
        ("a", {"a": "a"}, 'the parents of queue "a" form a cycle'),
        ("c", {"a": "b", "b": "a", "c": "b"}, "form a cycle"),
    ],
)
async def test_a_fault_in_the_hierarchy_holds_only_its_groups_and_is_named(queue, parents, cause, spec):
    rig = tenants(**parents)
    rig.add_gang("odd", 1, queue=queue, **spec)
    rig.put(member("odd", 1, cpu=0))
    await assert_the_other_tenant_is_served(rig)
    result = rig.runner.last.jobs["default/odd"]
    assert (rig.bound(), rig.runner.last.pipelined) == ({"good0", "good1"}, {})
    assert all(cause in text for text in (result.condition.message, *(task.message for task in result.waiting)))
    view = in_one_go(GroupExplainer(rig.scheduler, rig.runner).group("default/odd"))
    assert [cause in blocker.sentence for blocker in view.blockers] == [True]
    assert "useQueue" in [one.kind for one in view.helps]


async def test_a_group_without_pods_is_told_that_its_queue_is_not_a_leaf():
    rig = tenants()
    rig.add_gang("odd", 0, queue="root", minMember=1)
    await assert_the_other_tenant_is_served(rig)
    view = in_one_go(GroupExplainer(rig.scheduler, rig.runner).group("default/odd"))
    assert "not a leaf" in rig.runner.last.jobs["default/odd"].fit_error
    assert (view.result, "not a leaf" in view.blockers[0].sentence) == ("Unschedulable", True)


async def test_a_detached_queue_is_shown_as_invalid_until_its_parent_exists():
    rig = tenants(a="later")
    rig.add_gang("odd", 1, queue="a")
    await assert_the_other_tenant_is_served(rig)
    states = {view.name: view.state for view in GroupExplainer(rig.scheduler, rig.runner).queues().queues}
    assert states == {"root": "Open", "default": "Open", "a": "Invalid"}
    rig.add_queue("later")
    await rig.turn()
    assert "odd0" in rig.bound()


@pytest.mark.parametrize("queue", ["root", "a"])
async def test_running_pods_of_a_held_group_still_count_against_the_root(queue):
    rig = tenants(a="gone")
    rig.add_queue("root", capability={"cpu": "2"})
    rig.add_gang("odd", 1, queue=queue)
    rig.put(member("odd", 0).on("n0").set("status.phase", "Running"))
    rig.add_gang("good", 2)
    await rig.turn()
    assert rig.bound() == {"odd0"}


@pytest.mark.parametrize("amount", HUGE, ids=lambda text: text[:20])
@pytest.mark.parametrize("name", ["cpu", "a.io/gpu", "requests.cpu"])
async def test_odd_amounts_in_a_group_or_queue(name, amount):
    rig = tenants()
    rig.add_queue("odd", capability={name: amount}, deserved={name: amount})
    rig.add_gang("first", 1, queue="odd")
    rig.add_gang("a", 1, minResources={name: amount})
    await assert_the_other_tenant_is_served(rig)


@pytest.mark.parametrize(
    "fields",
    [
        {"spec": {"minMember": 2**31 - 1, "minTaskMember": {"a": 2**31 - 1, "b": 2**31 - 1}}},
        {"spec": {"minMember": 2**40}},
        {"spec": {"queue": "", "priorityClassName": "absent"}},
        {"spec": None, "status": None},
        {"status": {"phase": "Odd", "conditions": [{}, {"type": "Unschedulable"}], "running": -1}},
        {"metadata": {"name": "odd", "annotations": {"volcano.sh/sla-waiting-time": "9" * 5000 + "h"}}},
        {"metadata": {"name": "odd", "ownerReferences": [{"apiVersion": "batch.volcano.sh/v1alpha1", "kind": "Job"}]}},
    ],
)
async def test_odd_groups(fields):
    rig = tenants()
    rig.add_custom(POD_GROUPS, "odd", **fields)
    rig.put(member("odd", 0))
    await assert_the_other_tenant_is_served(rig)


@pytest.mark.parametrize("amount", ["9223372036854775807", "1e400", "1n"])
async def test_odd_requests_of_a_pod(amount):
    rig = tenants()
    rig.add_gang("odd", 2, cpu=amount, priorityClassName="high")
    await assert_the_other_tenant_is_served(rig)


@pytest.mark.parametrize("limits", ["[" * 5000, '{"g": {"cpu": 1e999}}', '{"g": {"cpu": "x"}}', "\ud7ff"])
async def test_odd_node_group_limits(limits):
    rig = tenants()
    meta = {"name": "odd", "annotations": {"volcano.sh/nodegroup-resource-limits": limits}}
    rig.add_custom(QUEUES, "odd", metadata=meta, status={"state": "Open"})
    rig.add_gang("odd", 1, queue="odd")
    await assert_the_other_tenant_is_served(rig)
