"""What an autoscaler sees of a pod, in every state in which it can wait."""

import pytest

from scheduler.api.volcano import QUEUE_GATE
from scheduler.client.errors import ApiError
from scheduler.client.kinds import PODS
from scheduler.contrib.capacity_scheduling.plugin import CapacityScheduling
from scheduler.framework.node_requests import PATIENCE
from scheduler.framework.pod_reasons import Wait
from scheduler.volcano.kinds import POD_GROUPS, RESOURCE_QUOTAS
from scheduler.volcano.plugins.predicates import Predicates
from tests.builders import node
from tests.cycle.group.rig import member
from tests.framework.waiting_rig import COSCHEDULING, IN_TREE_GANG, VOLCANO, Waiting, conf, member_of, plain

ASKS, QUOTA, QUEUE, GROUP = "Unschedulable", "QuotaExceeded", "QueueUnavailable", "PodGroupIncomplete"
GANGS = [IN_TREE_GANG, COSCHEDULING, VOLCANO]
TREE = conf("capacity", enableHierarchy=True)
STATES = {}


def state(name, expected, *, nodes=0, volcano=None, kinds=(None,)):
    """Register the decorated setup, and how many pods are then seen in each way."""

    def register(setup):
        for kind in kinds:
            arguments = () if kind is None else (kind,)
            STATES[f"{kind}: {name}" if kind else name] = setup, arguments, nodes, volcano, expected
        return setup

    return register


@pytest.fixture(autouse=True)
def _write_at_once(monkeypatch):
    monkeypatch.setattr("scheduler.client.workqueue.COALESCE", 0)


# More nodes help.


@state("no room", {ASKS: 1})
def _(rig):
    rig.put(plain("p"))


@state("no member fits", {ASKS: 4}, kinds=GANGS)
@state("half of the members fit", {ASKS: 4}, nodes=2, kinds=GANGS)
def _(rig, kind):
    rig.gang(kind, "g", 4)


@state("all but one member wait at Permit", {"nominated": 10, ASKS: 1}, nodes=10)
def _(rig):
    rig.gang(COSCHEDULING, "g", 11)


@state("the cluster is below minResources", {ASKS: 2}, nodes=1, kinds=[COSCHEDULING, VOLCANO])
def _(rig, kind):
    rig.limit(kind, 2)
    rig.gang(kind, "g", 2, minResources={"cpu": "2"})


@state("above the queue's share", {"bound": 2, ASKS: 2}, nodes=2)
@state("above what the cluster leaves of the capability", {"bound": 2, ASKS: 2}, nodes=2, volcano=conf("capacity"))
def _(rig):
    for name in "ab":
        rig.add_queue(name, capability={"cpu": "2"})
        rig.gang(VOLCANO, name, 2, 1, queue=name)


@state("no node has the resource yet", {ASKS: 1, QUOTA: 1}, volcano=TREE)
@state("no node has the resource yet, without hierarchy", {ASKS: 1, QUOTA: 1})
def _(rig):
    rig.add_queue("default", capability={"example.com/gpu": "1"})
    rig.group(VOLCANO, "g", 1)
    rig.put(*(member("g", index).requests({"example.com/gpu": "1"}) for index in range(2)))


@state("the capability is not enforced", {ASKS: 2}, volcano=conf("nodeorder"))
@state("the capability is switched off", {ASKS: 2}, volcano=conf(enabledAllocatable=False))
def _(rig):
    rig.limit(VOLCANO, 1)
    rig.gang(VOLCANO, "g", 2)


@state("the guarantee is above the capability", {ASKS: 2})
def _(rig):
    rig.add_queue("default", capability={"cpu": "1"}, guarantee={"resource": {"cpu": "2"}})
    rig.gang(VOLCANO, "g", 2)


# A limit admits some of the pods, or none.


@state("the limit is used up", {"bound": 1, QUOTA: 3}, nodes=1, kinds=GANGS)
@state("each pod is within the limit, but not all", {ASKS: 1, QUOTA: 3}, kinds=GANGS)
def _(rig, kind):
    rig.limit(kind, 1)
    rig.gang(kind, "g", 4, 1)


@state("single pods exceed the limit together", {"bound": 1, ASKS: 2, QUOTA: 2}, nodes=1)
def _(rig):
    rig.quota(3)
    rig.put(*(plain(f"p{index}") for index in range(5)))


@state("the gang is larger than the limit", {QUOTA: 4}, kinds=GANGS)
@state("the gang is larger than the limit, and partly fits", {QUOTA: 4}, nodes=2, kinds=GANGS)
def _(rig, kind):
    rig.limit(kind, 3)
    rig.gang(kind, "g", 4)


@state("the limit takes one of two gangs, and an extra member", {ASKS: 4, QUOTA: 4}, kinds=GANGS)
def _(rig, kind):
    rig.limit(kind, 4)
    rig.gang(kind, "a", 5, 3)
    rig.gang(kind, "b", 3)


@state("above the sum of all minimums", {ASKS: 2, QUOTA: 1})
def _(rig):
    rig.quota(10, minimum=2)
    rig.put(*(plain(f"p{index}") for index in range(3)))


@state("another namespace's waiting pods use no quota", {ASKS: 4})
def _(rig):
    for namespace in "ab":
        rig.quota(10, minimum=1, namespace=namespace)
        rig.put(*(plain(f"{namespace}{index}").namespace(namespace) for index in range(2)))


@state("an invalid ElasticQuota", {QUOTA: 1})
def _(rig):
    rig.quota(-1)
    rig.put(plain("p"))


@state("minResources are above the capability", {QUOTA: 1})
def _(rig):
    rig.limit(VOLCANO, 1)
    rig.gang(VOLCANO, "g", 1, minResources={"cpu": "2"})


@state("minResources are above a ResourceQuota", {QUOTA: 1}, nodes=2, volcano=conf("resourcequota"))
def _(rig):
    rig.add_custom(RESOURCE_QUOTAS, "q", status={"hard": {"cpu": "1"}})
    rig.gang(VOLCANO, "g", 1, minResources={"cpu": "2"})


@state("two queues exceed their parent's capability", {ASKS: 3, QUOTA: 1}, volcano=TREE)
def _(rig):
    rig.add_queue("parent", capability={"cpu": "3"})
    for name in "ab":
        rig.add_queue(name, parent="parent")
        rig.gang(VOLCANO, name, 2, 1, queue=name)


@state("a sibling is guaranteed the parent's capability", {ASKS: 1, QUOTA: 1}, volcano=TREE)
def _(rig):
    rig.add_queue("parent", capability={"cpu": "3"})
    rig.add_queue("a", parent="parent")
    rig.add_queue("b", parent="parent", guarantee={"resource": {"cpu": "2"}})
    rig.gang(VOLCANO, "g", 2, 1, queue="a")


@state("the roles' minimums are above the capability", {QUOTA: 3})
def _(rig):
    rig.limit(VOLCANO, 2)
    rig.group(VOLCANO, "g", 2, minTaskMember={"leader": 1})
    rig.put(member("g", 0), member("g", 1), member("g", 2, cpu=2).label({"volcano.sh/task-spec": "leader"}))


# No node helps.


@state("the queue is missing", {QUEUE: 1})
def _(rig):
    rig.gang(VOLCANO, "g", 1, queue="other")


@state("the queue is unreadable", {QUEUE: 1})
def _(rig):
    rig.add_queue("default", capability={"cpu": "-1"})
    rig.gang(VOLCANO, "g", 1)


@state("the queue is closed", {QUEUE: 2})
def _(rig):
    rig.close_queue("default")
    rig.gang(VOLCANO, "a", 1)
    rig.gang(VOLCANO, "b", 1, minResources={"cpu": "1"})


@state("the queue is not a leaf", {QUEUE: 2}, volcano=TREE)
def _(rig):
    rig.add_queue("child", parent="default")
    rig.gang(VOLCANO, "a", 1)
    rig.gang(VOLCANO, "b", 1, minResources={"cpu": "1"})


@state("the PodGroup is missing", {GROUP: 1}, kinds=[COSCHEDULING, VOLCANO])
@state("the PodGroup is missing, and the pod fits", {GROUP: 1}, nodes=1, kinds=[COSCHEDULING, VOLCANO])
@state("the PodGroup is missing", {None: 1}, kinds=[IN_TREE_GANG])
def _(rig, kind):
    rig.put(member_of(kind, "g", 0))


@state("too few members", {GROUP: 2}, kinds=[COSCHEDULING, VOLCANO])
@state("too few members", {None: 2}, kinds=[IN_TREE_GANG])
def _(rig, kind):
    rig.gang(kind, "g", 2, 3)


@state("too few members, and not enqueued", {GROUP: 2})
def _(rig):
    rig.gang(VOLCANO, "g", 2, 3, minResources={"cpu": "3"})


@state("a member is gated", {GROUP: 1, "gated": 1}, kinds=[COSCHEDULING, VOLCANO])
def _(rig, kind):
    rig.group(kind, "g", 2)
    rig.put(member_of(kind, "g", 0), member_of(kind, "g", 1).gate("example.com/later"))


@state("the PodGroup is invalid", {"InvalidPodGroup": 2})
def _(rig):
    rig.gang(VOLCANO, "a", 1, minResources={"cpu": "-1"})
    rig.gang(VOLCANO, "b", 1, "many")


@state("an unsupported field", {"UnsupportedField": 1})
def _(rig):
    rig.put(plain("p").set("spec.workloadRef", {"name": "w"}))


@state("a member has an unsupported field", {"UnsupportedField": 1, GROUP: 1}, kinds=GANGS)
def _(rig, kind):
    rig.group(kind, "g", 2)
    rig.put(member_of(kind, "g", 0).set("spec.workloadRef", {"name": "w"}), member_of(kind, "g", 1))


@state("sessions cannot run", {"SchedulerError": 1})
def _(rig):
    rig.gang(VOLCANO, "g", 1)
    rig.state.objects.set_error(POD_GROUPS.key, "not installed")


# Nominations.


@state("the nominated node is gone", {ASKS: 1}, kinds=GANGS)
def _(rig, kind):
    rig.group(kind, "g", 1)
    rig.put(member_of(kind, "g", 0).nominated("gone").set("spec.preemptionPolicy", "Never"))


@state("the nominated node is full", {"bound": 1, ASKS: 1}, nodes=1, kinds=GANGS)
def _(rig, kind):
    rig.group(kind, "g", 1)
    rig.put(plain("other").on("n0"), member_of(kind, "g", 0).nominated("n0").set("spec.preemptionPolicy", "Never"))


@state("nominated, with too few members", {None: 1}, nodes=1, kinds=[IN_TREE_GANG])
@state("nominated, with too few members", {GROUP: 1}, nodes=1, kinds=[COSCHEDULING, VOLCANO])
def _(rig, kind):
    rig.group(kind, "g", 2)
    rig.put(member_of(kind, "g", 0).nominated("n0"))


@state("nominated, without a queue", {QUEUE: 1}, nodes=1)
def _(rig):
    rig.group(VOLCANO, "g", 1, queue="other")
    rig.put(member("g", 0).nominated("n0"))


@state("preempts within its ElasticQuota", {"bound": 1, "nominated": 1}, nodes=1)
def _(rig):
    rig.quota(1)
    rig.put(plain("low").on("n0"), plain("high").priority(10))


@state("preempts within its queue", {"bound": 1, "nominated": 1}, nodes=2, volcano=conf(actions="allocate, preempt"))
def _(rig):
    rig.limit(VOLCANO, 1)
    rig.group(VOLCANO, "low", 0)
    rig.put(member("low", 0).on("n0").set("status.phase", "Running"))
    rig.gang(VOLCANO, "g", 1, priorityClassName="high")


@pytest.mark.parametrize("name", STATES)
async def test_each_state(name):
    setup, arguments, nodes, volcano, expected = STATES[name]
    rig = Waiting(nodes, volcano)
    setup(rig, *arguments)
    assert await rig.tally() == expected
    await rig.scheduler.close()


@pytest.mark.parametrize("kind", [IN_TREE_GANG, COSCHEDULING])
async def test_among_many_pods_the_first_reason_is_right_without_a_survey(kind, monkeypatch):
    monkeypatch.setattr("scheduler.cycle.reasons.FEW", 0)
    rig = Waiting()
    rig.reasons.review = lambda: None
    rig.quota(3)
    rig.gang(kind, "large", 4)
    assert await rig.tally() == {QUOTA: 4}
    rig.gang(kind, "small", 2)
    assert await rig.tally() == {QUOTA: 4, ASKS: 2}
    rig.gang(COSCHEDULING, "short", 1, 2)
    rig.put(plain("a"), plain("b"))
    assert await rig.tally() == {QUOTA: 5, ASKS: 3, GROUP: 1}


async def test_a_failing_quota_plugin_is_logged_once_and_stops_nothing(monkeypatch, caplog):
    monkeypatch.setattr(CapacityScheduling, "new_admission", lambda _self: 1 / 0)
    rig = Waiting()
    rig.quota(1)
    rig.put(plain("a"), plain("b"))
    assert await rig.tally() == {ASKS: 2}
    assert caplog.text.count("failed to check its quota") == 1


def test_the_states_cover_every_reason():
    assert {wait.reason for wait in Wait} <= {seen for *_, expected in STATES.values() for seen in expected}


@pytest.mark.parametrize(
    "name", [name for name, one in STATES.items() if not {QUOTA, QUEUE, GROUP}.isdisjoint(one[-1])]
)
async def test_the_switch_restores_the_upstream_reasons(name):
    setup, arguments, nodes, volcano, _ = STATES[name]
    rig = Waiting(nodes, volcano, upstream=True)
    setup(rig, *arguments)
    assert ASKS in (seen := set(await rig.tally()))
    assert seen <= {ASKS, "Schedulable", "bound", "gated"}
    await rig.scheduler.close()


async def test_the_switch_restores_schedulable():
    rig = Waiting(1, upstream=True)
    rig.gang(VOLCANO, "g", 2)
    assert await rig.tally() == {"Schedulable": 1, ASKS: 1}


async def test_a_failing_volcano_plugin_asks_for_no_node(monkeypatch):
    monkeypatch.setattr(Predicates, "predicate", lambda *_: 1 / 0)
    rig = Waiting(1)
    rig.gang(VOLCANO, "g", 1)
    assert await rig.tally() == {"SchedulerError": 1}


# Changes.


@pytest.mark.parametrize("kind", GANGS)
async def test_the_reasons_follow_the_limit(kind):
    rig = Waiting()
    rig.gang(kind, "g", 3, 1)
    for cpus, expected in [(1, {ASKS: 1, QUOTA: 2}), (3, {ASKS: 3}), (2, {ASKS: 2, QUOTA: 1})]:
        rig.limit(kind, cpus)
        assert await rig.tally() == expected
        noted = ["asks for no node" in rig.condition(f"g{index}").message for index in range(3)]
        assert noted == [index >= cpus for index in range(3)]


@pytest.mark.parametrize("kind", GANGS)
async def test_the_next_group_asks_when_the_first_is_deleted(kind):
    rig = Waiting()
    rig.limit(kind, 1)
    for name in "ab":
        rig.gang(kind, name, 1)
    await rig.settle()
    assert (rig.seen("a0"), rig.seen("b0")) == (ASKS, QUOTA)
    rig.delete(member_of(kind, "a", 0))
    assert await rig.tally() == {ASKS: 1}


@pytest.mark.parametrize("kind", GANGS)
async def test_the_reasons_follow_the_number_of_members(kind):
    rig = Waiting()
    rig.gang(kind, "g", 3)
    assert await rig.tally() == {ASKS: 3}
    rig.delete(member_of(kind, "g", 2))
    await (rig.settle() if kind == VOLCANO else rig.review())
    assert (rig.seen("g0"), rig.seen("g1")) == (GROUP, GROUP)
    assert ASKS not in await rig.tally()
    rig.put(member_of(kind, "g", 3))
    assert await rig.tally() == {ASKS: 3}


async def test_a_queue_that_opens_lets_its_pods_ask():
    rig = Waiting()
    rig.close_queue("default")
    rig.gang(VOLCANO, "g", 1)
    assert await rig.tally() == {QUEUE: 1}
    rig.add_queue("default")
    assert await rig.tally() == {ASKS: 1}


async def test_a_pod_stops_asking_when_another_takes_the_quota():
    rig = Waiting(1)
    rig.quota(2)
    rig.put(plain("large", cpu=2))
    assert await rig.tally() == {ASKS: 1}
    rig.put(plain("small"))
    assert await rig.tally() == {"bound": 1, QUOTA: 1}


async def test_a_pod_of_higher_priority_asks_first():
    rig = Waiting()
    rig.quota(1)
    rig.put(plain("low"))
    await rig.settle()
    rig.put(plain("high").priority(10))
    await rig.settle()
    assert (rig.seen("high"), rig.seen("low")) == (ASKS, QUOTA)


@pytest.mark.parametrize("kind", [COSCHEDULING, VOLCANO])
async def test_pods_that_ask_in_vain_take_turns_with_the_others(kind):
    rig, askers = Waiting(), []
    rig.limit(kind, 1)
    for name, pool in [("a", "typo"), ("b", "typo"), ("c", "real")]:
        rig.group(kind, name, 1)
        rig.put(member_of(kind, name, 0).node_selector(pool=pool))
    for _ in range(3):
        await rig.settle()
        askers.append([name for name in "abc" if rig.seen(f"{name}0") == ASKS])
        rig.clock.advance(PATIENCE)
    assert askers == [["a"], ["c"], ["a"]]


async def test_a_nomination_is_cleared_when_its_node_is_deleted_before_its_victims():
    rig = Waiting(1)
    rig.put(plain("low").on("n0"), plain("high").priority(10))
    assert await rig.tally() == {"bound": 1, "nominated": 1}
    rig.delete(node("n0"))
    await rig.settle()
    assert rig.seen("high") == ASKS


# Volcano's queue gate.


def gated(group, index, *gates, opts_in="true"):
    return (
        member_of(VOLCANO, group, index).gate(QUEUE_GATE, *gates).merge("metadata.annotations", {QUEUE_GATE: opts_in})
    )


@pytest.mark.parametrize("policy", ["proportion", "capacity"])
async def test_the_gate_is_removed_as_far_as_the_queue_has_room(policy):
    rig = Waiting(1, conf(policy))
    rig.limit(VOLCANO, 2)
    rig.group(VOLCANO, "g", 1)
    rig.put(*(gated("g", index) for index in range(4)))
    assert await rig.tally() == {"bound": 1, ASKS: 1, "gated": 2}
    rig.group(VOLCANO, "urgent", 1, priorityClassName="high")
    rig.put(gated("urgent", 0))
    assert await rig.tally() == {"bound": 1, ASKS: 1, "gated": 3}
    rig.delete(member("g", 0))
    await rig.settle()
    assert [rig.seen(name) == "gated" for name in ("urgent0", "g2", "g3")] == [False, True, True]


async def test_a_gang_loses_its_gates_together():
    rig = Waiting(3)
    rig.limit(VOLCANO, 2)
    rig.group(VOLCANO, "g", 3)
    rig.put(*(gated("g", index) for index in range(3)))
    assert await rig.tally() == {"gated": 3}
    rig.limit(VOLCANO, 3)
    assert await rig.tally() == {"bound": 3}


@pytest.mark.parametrize("pod", [gated("g", 0, "example.com/later"), gated("g", 0, opts_in="false")])
async def test_the_gate_stays_beside_another_or_without_the_annotation(pod):
    rig = Waiting(1)
    rig.group(VOLCANO, "g", 1)
    rig.put(pod)
    await rig.settle()
    assert QUEUE_GATE in [gate.name for gate in rig.cluster.get(PODS, "default", "g0").spec.scheduling_gates]


async def test_an_enqueued_group_reserves_its_min_resources_behind_the_gate():
    rig = Waiting(1)
    rig.group(VOLCANO, "g", 1, minResources={"cpu": "1"})
    rig.put(gated("g", 0, opts_in="false"))
    await rig.settle()
    assert rig.runner.last.queues["default"].inqueue.get("cpu") == 1000


async def test_a_missing_permission_is_reported_on_the_pod(caplog):
    rig = Waiting(1)
    send = rig.writer.send

    async def forbid_pods(request):
        if request.resource.plural == "pods":
            raise ApiError(403, "Forbidden", 'User "berth" cannot patch resource "pods"')
        return await send(request)

    rig.writer.send = forbid_pods
    rig.group(VOLCANO, "g", 1)
    rig.put(gated("g", 0))
    assert await rig.tally() == {"gated": 1}
    assert "rbac.queueGates=true" in rig.notes("FailedGateRemoval")[0]
    assert "rbac.queueGates=true" in caplog.text
