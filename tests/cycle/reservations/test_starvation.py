"""A pod or gang that loses room to pods behind it gets nodes reserved."""

import pytest

from scheduler.api.times import format_time
from tests.builders import node, pod, pod_term
from tests.contrib.coscheduling import rig as coscheduling
from tests.cycle.group.rig import GroupRig
from tests.cycle.reservations.rig import BACKLOG, TIMEOUT, full_nodes, patient, running
from tests.cycle.rivals.rig import rival, unschedulable, yielding
from tests.fakes.devices import allocated, claim, user
from tests.gangs.rig import GangRig, members
from tests.plugins.dynamic_resources.writes import rig_with

LONG_AGO = format_time(500)


async def lose(rig, *indices, taker=lambda pod: pod):
    """Let the other scheduler refill these nodes before Berth has tried its pods."""
    await rig.step()
    for index in indices:
        new = taker(rival(f"new{index}"))
        rig.put(unschedulable(new))
        rig.end(f"old{index}")
        rig.put(new.on(f"n{index}"))
    await rig.steps(2)


async def test_the_pod_gets_the_next_room_on_the_node_with_the_oldest_pod(reserving):
    rig = reserving(*full_nodes(6), BACKLOG, patient("p"))
    await lose(rig, 3)
    assert rig.tainted == ["n0"]
    await rig.step(1)
    rig.end("old0")
    await rig.step(0)
    assert rig.node_of("p") == "n0"
    await rig.steps(6)
    assert (rig.tainted, rig.ended("starvation", "bound")) == ([], 1)


async def test_each_further_loss_adds_a_node_up_to_the_limit(reserving):
    rig = reserving(*full_nodes(8), BACKLOG, patient("p"), percent=40)
    counts = []
    for index in (7, 6, 5, 4):
        await lose(rig, index)
        counts.append(len(rig.tainted))
    assert counts == [1, 2, 3, 3]


async def test_ten_older_pods_lose_only_the_first_place(reserving):
    rig = reserving(*full_nodes(16), BACKLOG, *(patient(f"p{i}") for i in range(10)))
    await lose(rig, 0)
    for index in range(1, 11):
        await rig.steps(6)
        assert f"n{index}" in rig.tainted
        rig.end(f"old{index}")
    await rig.steps(8)
    assert (sum(bool(rig.node_of(f"p{i}")) for i in range(10)), rig.tainted) == (10, [])


@pytest.mark.parametrize(
    ("ours", "taker", "reserved"),
    [
        (patient("p"), lambda new: new.priority(101), False),
        (patient("p"), lambda new: new.priority(100).set("metadata.creationTimestamp", LONG_AGO), False),
        (patient("p").set("metadata.creationTimestamp", LONG_AGO), lambda new: new.priority(100), True),
        (patient("p", "2"), lambda new: new, False),
        (patient("p").node_selector({"kubernetes.io/hostname": "n0"}), lambda new: new, False),
        (patient("p").requires_pods(pod_term("kubernetes.io/hostname", {"app": "none"})), lambda new: new, False),
        (patient("p").volume("data", persistentVolumeClaim={"claimName": "missing"}), lambda new: new, False),
    ],
    ids=["higher", "older", "younger", "too large", "another node", "affinity", "missing claim"],
)
async def test_only_room_that_it_could_have_used_and_was_first_for_is_a_loss(reserving, ours, taker, reserved):
    rig = reserving(*full_nodes(4), BACKLOG, ours)
    await lose(rig, 3, taker=taker)
    assert bool(rig.tainted) is reserved


async def test_without_a_backlog_nothing_is_written(reserving):
    rig = reserving(*full_nodes(4), patient("p"), rival("undecided"))
    await lose(rig, 3)
    assert rig.patches == 0


async def test_only_nodes_that_the_pod_can_use_are_reserved(reserving):
    daemon = running("old1", "n1").owned_by("DaemonSet", "agent")
    guard = pod("guard").on("n2").label(app="guard").owned_by("DaemonSet", "guard")
    ours = patient("p").requires_pods(pod_term("kubernetes.io/hostname", {"app": "guard"}), anti=True)
    rig = reserving(*full_nodes(6), node("n0").capacity(cpu="1").taint("gpu"), daemon, guard, BACKLOG, ours)
    await lose(rig, 5)
    assert rig.tainted == ["n3"]


async def test_a_job_is_expected_to_end_before_a_service(reserving):
    job = rival("old2").on("n2").set("spec.restartPolicy", "Never").image("job")
    rig = reserving(*full_nodes(6), job, BACKLOG, patient("p"))
    await lose(rig, 5)
    assert rig.tainted == ["n2"]


async def test_a_pod_like_those_that_took_the_room_is_expected_to_end_before_a_peer(reserving):
    peer = full_nodes(6)[6].priority(100)
    rig = reserving(*full_nodes(6), peer, BACKLOG, patient("p"))
    await lose(rig, 5)
    assert rig.tainted == ["n1"]


async def test_the_reservation_moves_to_a_node_whose_pod_starts_to_terminate(reserving):
    rig = reserving(*full_nodes(6), BACKLOG, patient("p"))
    await lose(rig, 5)
    rig.put(running("old3", "n3").terminating())
    await rig.steps(6)
    assert rig.tainted == ["n3"]


async def test_after_the_deadline_it_takes_another_loss(reserving):
    rig = reserving(*full_nodes(6), BACKLOG, patient("p"))
    await lose(rig, 5)
    await rig.step(TIMEOUT)
    await rig.steps(8)
    assert (rig.tainted, rig.ended("starvation", "expired")) == ([], 1)
    await lose(rig, 4)
    assert rig.tainted == ["n0"]


@pytest.mark.parametrize(
    ("size", "least", "lost", "reserved"),
    [(2, 2, (6, 7), 2), (2, 2, (7,), 0), (2, 3, (5, 6, 7), 0), (5, 5, (3, 4, 5, 6, 7), 0)],
    ids=["lost all its places", "would not have fit", "incomplete", "larger than the limit"],
)
async def test_a_kubernetes_gang(reserving, size, least, lost, reserved):
    gangs = GangRig()
    gangs.group("g", least, priority=100)
    pods = [one.set("spec.preemptionPolicy", "Never") for one in members("g", size, 100)]
    rig = reserving(*full_nodes(8), BACKLOG, *pods, rig=gangs)
    await lose(rig, *lost)
    assert len(rig.tainted) == reserved


@pytest.mark.parametrize(("capability", "reserved"), [("8", ["n6", "n7"]), ("1", [])], ids=["room", "quota"])
async def test_a_volcano_gang_unless_its_queue_holds_it_back(reserving, capability, reserved):
    volcano = GroupRig()
    rig = reserving(*full_nodes(8), BACKLOG.priority(-1), rig=volcano)
    volcano.add_queue("default", capability={"cpu": capability})
    volcano.add_gang("g", 2, minResources={"cpu": "2"})
    await volcano.runner.step()
    for name in ("g0", "g1"):
        stored = rig.scheduler.state.pending.get(pod(name).get("metadata.uid", ""))
        rig.scheduler.failures.report_yielding(stored, "other")  # This rig has no writer of statuses.
    await lose(rig, 6, 7, taker=lambda new: new.priority(-1))
    assert rig.tainted == reserved


async def test_a_pod_that_loses_its_device_while_it_yields(reserving):
    inner = rig_with(1)
    theirs = user("r").scheduler("other-scheduler").priority(-1)
    rig = reserving(theirs, unschedulable(user("s").scheduler("other-scheduler").priority(-1)), rig=inner)
    inner.store(claim("r"))
    inner.store(claim("s"))
    await rig.step()
    assert yielding(rig) == ["p"]
    inner.store(claim("r", status=allocated("n", "gpu-0")))
    rig.put(theirs.on("n"))
    await rig.steps(3)
    assert rig.tainted == ["n"]


async def test_an_invalid_or_missing_group_holds_nothing(reserving, caplog):
    invalid = {**coscheduling.group("g", 1), "spec": {"minMember": "one"}}
    inner, volcano = coscheduling.Rig(invalid), GroupRig()
    rigs = [reserving(*full_nodes(4), BACKLOG, rig=one) for one in (inner, volcano)]
    inner.put(coscheduling.pod("p", "g", priority=100, preemptionPolicy="Never"))
    rigs[1].put(unschedulable(patient("ungrouped").scheduler("volcano")))
    for rig in rigs:
        await lose(rig, 3)
    assert ([rig.tainted for rig in rigs], "Collecting" in caplog.text) == ([[], []], False)
