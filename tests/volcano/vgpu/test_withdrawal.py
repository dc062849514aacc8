"""No dead assignment reaches the next pod, with any supported version of the device plugin."""

import asyncio

import pytest

from e2e.vgpu import VERSIONS
from scheduler.api import vgpu
from scheduler.client.errors import ApiError, TransportError
from scheduler.config.volcano.load import parse_conf
from scheduler.volcano.vgpu import withdrawal
from scheduler.volcano.vgpu.withdrawal import BLOCKED, RETRY_AFTER, Withdrawals
from tests.cycle.group.rig import member
from tests.volcano.vgpu.rig import VgpuRig, assigned, conf, gpu_pod, share

NOW = 10**9
REJECTED = assigned("a0").on("n0").set("status.phase", "Failed")
DEAD = {
    "rejected": REJECTED,
    "rejected and deleted": assigned("a0").on("n0").set("status.phase", "Failed").terminating(),
    "started with another's share": assigned("a0").on("n0").set("status.phase", "Running"),
    "admitted": assigned("a0").on("n0").set("status.startTime", "2001-01-01T00:00:00Z"),
    "never bound": assigned("a0"),
    "deleted before its bind": assigned("a0").terminating(),
    "bound elsewhere": assigned("a0").on("gone"),
}
each_mode = pytest.mark.parametrize("lock", [False, True])


def rig_with(*objects, cards=("a",), lock=False):
    rig = VgpuRig(*cards, conf=conf(NodeLockEnable=lock))
    rig.clock.advance(NOW - rig.clock())
    rig.put(*objects)
    return rig


async def next_pod(rig, version="v1.12"):
    """Return what a pod that asks for 20 gets."""
    rig.submit(gpu_pod("b0", share(20)))
    await rig.turn()
    return rig.admit("b0", version)


@each_mode
@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("dead", DEAD.values(), ids=DEAD.keys())
async def test_the_next_pod_gets_its_own_share(dead, version, lock):
    assert await next_pod(rig_with(dead, lock=lock), version) == "a,20,0:"


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("dead", DEAD.values(), ids=DEAD.keys())
async def test_without_the_withdrawal_it_gets_the_dead_one(dead, version, monkeypatch):
    monkeypatch.setattr(Withdrawals, "due", lambda *_: [])
    assert await next_pod(rig_with(dead), version) == "a,9,0:"


@pytest.mark.parametrize("version", VERSIONS)
async def test_the_first_pod_of_the_cluster_is_withdrawn_whatever_its_node(version):
    rig = rig_with(assigned("a0", node="other").on("other").set("status.phase", "Failed"))
    assert await next_pod(rig, version) == "a,20,0:"


@pytest.mark.parametrize("version", VERSIONS)
async def test_a_pod_without_a_number_is_not_taken_for_the_next(version):
    rig = rig_with()
    rig.submit(gpu_pod("a0", share(30, cards=0)))
    await rig.turn()
    assert await next_pod(rig, version) == "a,20,0:"


@pytest.mark.parametrize("version", VERSIONS)
async def test_nor_is_one_that_another_scheduler_bound(version):
    served = assigned("a0").merge("metadata.annotations", {vgpu.TO_ALLOCATE: ""})
    assert await next_pod(rig_with(served.on("n0").set("status.phase", "Running")), version) == "a,20,0:"


@pytest.mark.parametrize(
    "live", [assigned("a0").on("n0"), assigned("a0").on("n0").terminating(), assigned("a0", time=NOW)], ids=range(3)
)
async def test_an_assignment_that_the_kubelet_may_still_ask_for_is_kept(live):
    rig = rig_with(live)
    rig.submit(gpu_pod("b0", share(20)))
    await rig.turn()
    assert ("b0" in rig.bound(), rig.notes("a0")[vgpu.TO_ALLOCATE]) == (True, "a,NVIDIA,9,0:")


async def test_a_reload_that_enables_the_plugin_knows_the_earlier_pods():
    rig = VgpuRig("a", conf=conf(VGPUEnable=False))
    rig.put(REJECTED)
    rig.runner.set_conf(parse_conf(conf(), "test"))
    rig.cluster.sync()
    assert await next_pod(rig) == "a,20,0:"


@pytest.mark.parametrize(("dead", "warned"), [("started with another's share", True), ("rejected", False)])
async def test_a_running_pod_that_was_not_served_gets_a_warning(dead, warned):
    rig = rig_with(DEAD[dead])
    await next_pod(rig)
    reasons = [(event.regarding.name, event.reason) for event in rig.cluster.events]
    assert (("a0", "VGPUShareNotServed") in reasons) == warned


def before_the_first_patch(rig, action):
    send = rig.cluster.send

    def sending(request):
        if request.subresource == "status" and request.name == "a0":
            rig.cluster.send = send
            action()
        return send(request)

    rig.cluster.send = sending


@pytest.mark.parametrize(
    ("change", "left"),
    [(assigned("a0").on("n0"), "a,NVIDIA,9,0:"), (assigned("a0").set("metadata.labels", {"a": "b"}), "")],
    ids=["bound", "labelled"],
)
async def test_a_pod_that_changes_meanwhile_is_judged_again(change, left):
    rig = rig_with(assigned("a0"))
    before_the_first_patch(rig, lambda: rig.put(change))
    rig.submit(gpu_pod("b0", share(20)))
    await rig.turn()
    assert ("b0" in rig.bound(), rig.notes("a0")[vgpu.TO_ALLOCATE]) == (True, left)


async def test_a_pod_that_is_deleted_meanwhile_delays_nothing():
    rig = rig_with(REJECTED)
    before_the_first_patch(rig, lambda: rig.delete(REJECTED))
    assert await next_pod(rig) == "a,20,0:"


@each_mode
@pytest.mark.parametrize("error", [ApiError(403, "Forbidden", "denied"), TransportError("lost")])
async def test_a_failed_withdrawal_closes_only_its_node_to_vgpu_pods(error, lock, caplog):
    def fail():
        raise error

    rig = rig_with(REJECTED, lock=lock)
    before_the_first_patch(rig, fail)
    rig.submit(gpu_pod("b0", share(20)))
    await rig.turn()
    rig.submit(member("p", 0))
    await rig.turn(1)
    await rig.turn(1)
    assert (rig.bound() - {"a0"}, rig.lock(), BLOCKED in rig.why("b")) == ({"p0"}, None, True)
    assert "assignment of pod default/a0" in caplog.text
    await rig.turn(RETRY_AFTER)
    assert rig.admit("b0", "v1.12") == "a,20,0:"


async def test_binds_share_one_withdrawal(monkeypatch):
    rig, patched, withdraw = rig_with(REJECTED), [], Withdrawals._withdraw

    async def slowly(self, dead):
        patched.append(dead.name)
        await asyncio.sleep(0)
        await withdraw(self, dead)

    monkeypatch.setattr(Withdrawals, "_withdraw", slowly)
    rig.submit(*(gpu_pod(f"b{index}", share(20)) for index in range(3)))
    await rig.turn()
    assert (rig.bound() - {"a0"}, patched) == ({"b0", "b1", "b2"}, ["a0"])


async def test_a_withdrawal_that_hangs_on_another_node_stops_no_bind(monkeypatch):
    monkeypatch.setattr(withdrawal, "_OTHER_NODE", 0.01)
    monkeypatch.setattr(Withdrawals, "_withdraw", lambda *_: asyncio.Event().wait())
    rig = rig_with(assigned("a0", node="other").on("other").set("status.phase", "Failed"))
    assert await next_pod(rig) == "a,20,0:"


async def test_a_simulation_withdraws_nothing():
    rig = rig_with(REJECTED)
    rig.allocator.begin_simulation()
    rig.submit(gpu_pod("b0", share(20)))
    await rig.turn()
    assert ("b0" in rig.bound(), rig.notes("a0")[vgpu.ASSIGNED_TIME]) == (True, "1")
