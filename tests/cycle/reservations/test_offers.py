"""Another scheduler's pod of higher priority gets a reserved node if it needs it."""

import pytest

from scheduler.cycle.reservations.offers import OFFER, REST
from tests.cycle.reservations.rig import BACKLOG, full_nodes, urgent
from tests.cycle.rivals.rig import add_daemon_set, rival, unschedulable, yielding

HIGHER = unschedulable(rival("higher")).priority(200)
NEVER = HIGHER.set("spec.preemptionPolicy", "Never")


@pytest.fixture
async def reserved(reserving):
    rig = reserving(*full_nodes(8), BACKLOG, urgent("p", "n0"), urgent("q", "n1"))
    await rig.steps()
    assert rig.tainted == ["n0", "n1"]
    return rig


async def test_one_pod_opens_one_node_until_it_has_decided(reserved):
    reserved.put(HIGHER)
    await reserved.steps()
    assert reserved.tainted == ["n1"]
    reserved.put(HIGHER.nominated("n0"))
    await reserved.step(2 * OFFER)
    await reserved.steps()
    assert reserved.tainted == ["n1"]
    reserved.put(HIGHER.nominated("n5"))
    await reserved.steps(2)
    assert reserved.tainted == ["n0", "n1"]


async def test_a_pod_that_does_not_preempt_is_offered_the_room_once_it_is_free(reserved):
    reserved.put(NEVER)
    await reserved.steps()
    assert reserved.tainted == ["n0", "n1"]
    reserved.end("old0")
    await reserved.step(0)
    assert (reserved.tainted, yielding(reserved)) == (["n1"], ["p"])
    reserved.put(rival("higher").priority(200).on("n0"))
    await reserved.steps(8)
    assert (reserved.node_of("p"), reserved.tainted) == ("", ["n1"])


@pytest.mark.parametrize(
    "other",
    [
        HIGHER.priority(100),
        HIGHER.cpu("2"),
        HIGHER.node_selector(pool="other"),
        HIGHER.volume("data", persistentVolumeClaim={"claimName": "missing"}),
        HIGHER.nominated("n5"),
        HIGHER.tolerates(operator="Exists"),
    ],
    ids=["equal priority", "too large", "selector", "missing claim", "nominated elsewhere", "tolerates"],
)
async def test_a_pod_that_does_not_need_the_node_opens_none(reserved, other):
    reserved.put(other)
    await reserved.steps()
    assert (reserved.tainted, reserved.patches) == (["n0", "n1"], 2)


async def test_an_offer_that_is_not_taken_ends_and_is_repeated_only_after_a_rest(reserved):
    reserved.put(HIGHER)
    await reserved.step()
    await reserved.step(OFFER)
    await reserved.step(REST - 1)
    assert reserved.tainted == ["n0", "n1"]
    await reserved.step(1)
    assert len(reserved.tainted) == 1


@pytest.mark.parametrize(("value", "tainted"), [(200, ["n1"]), (100, ["n0", "n1"])])
async def test_a_daemon_set_that_cannot_create_its_pod_for_the_taint(reserved, value, tainted):
    add_daemon_set(reserved.cluster, "0", priority=value, nodeSelector={"kubernetes.io/hostname": "n0"})
    await reserved.step()
    assert reserved.tainted == tainted
