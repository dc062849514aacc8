"""A preemptor's node is reserved before the eviction, and for no longer than it is needed."""

import pytest
from msgspec.structs import replace

from scheduler.api.reservation import KEY, taint_for
from scheduler.api.times import format_time
from scheduler.client.errors import ApiError
from scheduler.client.kinds import NODES
from scheduler.cycle.reservations.holds import Request
from scheduler.cycle.reservations.keeper import ADOPTION, PATIENCE
from tests.builders import expression, info, node, pod, term
from tests.cycle.reservations.rig import BACKLOG, TIMEOUT, full_nodes, running, urgent
from tests.cycle.rig import PROFILE
from tests.cycle.rivals.rig import attempt, rival, unschedulable, yielding

URGENT = urgent("p", "n0")


@pytest.fixture
async def reserved(reserving):
    """A rig in which the victim on n0 is terminating."""
    rig = reserving(*full_nodes(2), BACKLOG, URGENT)
    await rig.steps()
    assert (rig.tainted, rig.evicted) == (["n0"], {"old0": True})
    return rig


async def test_the_preemptor_gets_its_room_at_once_and_the_taint_outlasts_the_bind(reserved):
    reserved.end("old0")
    await reserved.step(0)
    assert (reserved.node_of("p"), reserved.tainted) == ("n0", ["n0"])
    await reserved.step(0.5)
    assert reserved.tainted == ["n0"]
    await reserved.step(0.6)
    assert (reserved.tainted, reserved.patches, reserved.ended("preemption", "bound")) == ([], 2, 1)
    assert not reserved.reservations._has_work()


async def test_the_pod_and_the_node_get_an_event_and_only_the_views_name_the_pod(reserved):
    assert reserved.notes("NodeReserved") == [
        'Node "n0" is reserved for this pod for up to 300s, because another scheduler could take the room that its '
        "preemption frees",
        "Reserved for a pod for up to 300s",
    ]
    (view,) = reserved.reservations.on_node("n0")
    assert (view.holder, view.is_gang, view.cause, view.in_place) == ("default/p", False, "preemption", True)
    assert reserved.reservations.of_pod(reserved.scheduler.unscheduled.find("default", "p")) == [view]


async def test_berths_own_state_never_has_the_taint(reserved):
    assert reserved.scheduler.state.nodes.node(0).spec.taints == ()
    reserved.put(pod("small").node_selector({"kubernetes.io/hostname": "n0"}))
    await reserved.step()
    assert reserved.node_of("small") == "n0"


@pytest.mark.parametrize(
    "other",
    [
        pod("unrelated").on("n1"),
        unschedulable(rival("too-large", "2")),
        BACKLOG.node_selector({"kubernetes.io/hostname": "n1"}),
        BACKLOG.tolerates(operator="Exists"),
        BACKLOG.gate("example.com/hold"),
    ],
    ids=["none", "too large", "for another node", "tolerates all", "gated"],
)
async def test_without_a_rival_nothing_is_written(reserving, other):
    rig = reserving(*full_nodes(2), other, URGENT)
    await rig.steps()
    assert (rig.evicted, rig.patches) == ({"old0": False}, 0)


@pytest.mark.parametrize(("scheduler", "tainted"), [("other-scheduler", True), (PROFILE, False)])
async def test_the_replacement_of_a_victim_is_a_rival(reserving, scheduler, tainted):
    victim = running("old0", "n0").owned_by("StatefulSet", "old").scheduler(scheduler)
    rig = reserving(*full_nodes(2), victim, URGENT)
    await rig.steps()
    assert rig.evicted == {"old0": tainted}


async def test_a_rival_that_comes_while_the_victim_terminates_gets_the_node_reserved(reserving):
    rig = reserving(*full_nodes(2), URGENT)
    await rig.steps()
    rig.put(BACKLOG)
    await rig.step()
    assert (rig.evicted, rig.tainted) == ({"old0": False}, ["n0"])


async def test_a_preemptor_yields_to_a_rival_that_tolerates_the_taint(reserved):
    reserved.put(unschedulable(rival("pushy")).tolerates(KEY, operator="Exists"))
    reserved.end("old0")
    await reserved.step(0)
    assert yielding(reserved) == ["p"]


def cordon(rig):
    stored = rig.cluster.get(NODES, "", "n0")
    rig.cluster.put(replace(stored, spec=replace(stored.spec, unschedulable=True)))


@pytest.mark.parametrize(
    "change",
    [
        lambda rig: rig.end("p"),
        lambda rig: rig.put(URGENT.terminating()),
        lambda rig: rig.put(URGENT.on("n1")),
        lambda rig: rig.end("backlog"),
        cordon,
    ],
    ids=["holder deleted", "holder terminating", "holder bound elsewhere", "no rival left", "node cordoned"],
)
async def test_a_reservation_ends_with_its_purpose(reserved, change):
    change(reserved)
    await reserved.steps(6, retry=False)
    assert (reserved.tainted, reserved.ended("preemption", "released")) == ([], 1)


async def test_a_reservation_ends_at_its_deadline_and_is_not_renewed(reserved):
    await reserved.step(TIMEOUT - 2)
    assert reserved.tainted == ["n0"]
    await reserved.step(2)
    await reserved.steps(8)
    assert (reserved.tainted, reserved.patches, reserved.ended("preemption", "expired")) == ([], 2, 1)
    assert reserved.notes("ReservationExpired")[0] == 'The reservation of node "n0" ended after 300s without a bind'


async def test_a_bind_yields_for_as_long_as_the_lift_of_a_taint_takes(reserved):
    reserved.error = ApiError(500, "InternalError", "etcd is unavailable")
    reserved.end("p", "old0")
    await reserved.steps(6)
    reserved.clock.advance(3)
    reserved.put(pod("next").cpu("1"))
    await attempt(reserved)
    assert (reserved.tainted, yielding(reserved)) == (["n0"], ["next"])


async def test_a_taint_is_not_lifted_while_another_pods_bind_is_on_its_way(reserved):
    reserved.end("p")
    reserved.scheduler.state.assume(info(pod("sent"), reserved.scheduler.state), "n0")
    await reserved.steps(8)
    assert reserved.tainted == ["n0"]
    reserved.put(pod("sent").on("n0"))
    await reserved.steps(3)
    assert reserved.tainted == ["n0"]
    await reserved.steps(3)
    assert reserved.tainted == []


async def test_a_taint_that_somebody_removes_is_set_again(reserved):
    reserved.put(node("n0").capacity(cpu="1").taint("theirs", effect="PreferNoSchedule"))
    await reserved.step(1)
    assert [taint.key for taint in reserved.cluster.get(NODES, "", "n0").spec.taints] == ["theirs", KEY]


async def test_a_shutdown_lifts_every_taint(reserved):
    reserved.reservations.stop()
    await reserved.reservations.close(lift=True)
    assert reserved.tainted == []


async def test_a_shutdown_abandons_the_evictions_that_wait(reserving):
    rig = reserving(*full_nodes(2), BACKLOG, URGENT)
    await rig.step()
    rig.reservations.stop()
    await rig.scheduler.settle()
    assert rig.evicted == {}


def tainted_node(name, scheduler, added=None):
    taint = taint_for(scheduler, URGENT.get("metadata.uid", ""))
    return node(name).capacity(cpu="1").add("spec.taints", {**_fields(taint), "timeAdded": added})


def _fields(taint):
    return {"key": taint.key, "value": taint.value, "effect": taint.effect}


async def test_a_new_leader_adopts_a_reservation_with_its_deadline(reserving):
    rig = reserving(*full_nodes(2), BACKLOG, URGENT.nominated("n0"))
    victim = running("old0", "n0").terminating().condition("DisruptionTarget", "True", "PreemptionByScheduler")
    rig.put(victim, tainted_node("n0", PROFILE, format_time(rig.clock() - TIMEOUT + 10)))
    await rig.steps(5, seconds=1)
    assert (rig.tainted, rig.patches) == (["n0"], 0)
    await rig.step(6)
    assert rig.tainted == []


@pytest.mark.parametrize("percent", [50, 0])
async def test_a_new_leader_lifts_its_own_leftovers_and_no_other_releases(reserving, percent):
    rig = reserving(tainted_node("ours", PROFILE), tainted_node("theirs", "berth-batch"), percent=percent)
    await rig.step()
    await rig.step(ADOPTION)
    assert rig.tainted == ["theirs"]


async def test_another_releases_reservation_keeps_pods_off(reserving):
    rig = reserving(tainted_node("theirs", "berth-batch"), pod("p"))
    await rig.step()
    assert "untolerated taint" in rig.rig.condition("p").message


async def test_without_the_permission_it_preempts_as_before_and_says_so_once(reserving, caplog):
    rig = reserving(*full_nodes(2), BACKLOG, URGENT)
    rig.error = ApiError(403, "Forbidden", 'nodes "n0" is forbidden: User "berth" cannot patch resource "nodes"')
    await rig.steps()
    rig.end("old0")
    await rig.step(0)
    assert (rig.evicted, rig.node_of("p")) == ({"old0": False}, "n0")
    rig.put(urgent("q", "n1"))
    await rig.step(120)
    await rig.steps()
    assert (rig.patches, rig.evicted["old1"]) == (2, False)
    (record,) = [one for one in caplog.records if one.levelname == "WARNING"]
    assert record.message.startswith("Nodes cannot be reserved")


async def test_nothing_is_evicted_while_the_taint_cannot_be_written(reserving):
    rig = reserving(*full_nodes(2), BACKLOG, URGENT)
    rig.error = ApiError(500, "InternalError", "etcd is unavailable")
    await rig.steps()
    await rig.step(PATIENCE)
    assert rig.evicted == {}
    assert rig.notes("PreemptionFailed") == [
        "Preemption is paused for 1s: no pod was evicted, because its nodes could not be reserved against other "
        "schedulers in time"
    ]


async def test_nothing_is_evicted_for_a_pod_that_is_deleted_while_it_waits(reserving):
    rig = reserving(*full_nodes(2), BACKLOG, URGENT)
    await rig.step()
    rig.end("p")
    await rig.steps(6)
    assert (rig.evicted, rig.tainted) == ({}, [])


async def test_another_source_can_hold_a_node_for_hours(reserving):
    class Backfill:
        cause, timeout, speculative, idle = "backfill", 36_000.0, False, False

        def requests(self, limit):
            return [Request(one, "n1", [one.uid for one in state.pods]) for one in rig.scheduler.unscheduled]

    rig = reserving(*full_nodes(2), BACKLOG, pod("large").cpu("1"))
    state = rig.scheduler.state
    rig.reservations.sources.append(Backfill())
    await rig.steps(3, seconds=3600)
    assert rig.tainted == ["n1"]
    rig.end("large")
    await rig.steps(6)
    assert rig.tainted == []


async def test_a_source_that_fails_does_not_keep_other_reservations_from_ending(reserved, caplog):
    reserved.reservations.sources[0].requests = lambda limit: 1 / 0
    reserved.end("p")
    await reserved.steps(6)
    assert (reserved.tainted, "failed (starvation)" in caplog.text) == ([], True)


async def test_one_update_writes_more_taints_than_are_in_flight_at_once(reserving):
    rig = reserving(*full_nodes(60), BACKLOG, *(urgent(f"p{i}", f"n{i}") for i in range(40)), percent=100)
    await rig.step()
    assert len(rig.tainted) == 40


async def test_a_rival_with_an_invalid_affinity_is_none(reserving):
    rig = reserving(*full_nodes(2), BACKLOG.requires_node(term(expression("size", "Gt", "big"))), URGENT)
    await rig.steps()
    assert rig.evicted == {"old0": False}
