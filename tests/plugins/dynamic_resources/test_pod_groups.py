"""Devices for members of kube-scheduler's pod groups."""

from types import SimpleNamespace

import pytest

from scheduler.devices.allocator import Allocator
from scheduler.devices.usage import HOLDS
from scheduler.plugins.dynamic_resources import budget, evaluation
from tests.cycle.rig import Clock
from tests.fakes.devices import FEATURE, ClaimAccess, allocated, claim, device_class, gpus, resource_slice, user
from tests.gangs.rig import GangRig, machine, member


class GpuRig(ClaimAccess, GangRig):
    def __init__(self, *counts, **options):
        super().__init__(**options)
        self.put(*(machine(f"n{index}", 8) for index in range(len(counts))))
        self.store(device_class(), *(resource_slice(f"n{index}", gpus(count)) for index, count in enumerate(counts)))

    def gpu_gang(self, name, size, shared=""):
        self.group(name, size)
        for own in (f"{name}-{index}" for index in range(size)):
            self.put(user(own, shared or own, builder=member(own)))
            self.store(claim(shared or own))


async def test_a_gang_that_does_not_fit_leaves_its_devices_to_the_next():
    rig = GpuRig(2, 1)
    rig.gpu_gang("a", 4)
    rig.gpu_gang("b", 3)
    await rig.run()
    assert set(rig.bound()) == {"b-0", "b-1", "b-2"}
    assert len({device for index in range(3) for device in rig.devices(f"b-{index}")}) == 3
    assert ([rig.devices(f"a-{index}") for index in range(4)], list(rig.state.objects.all(HOLDS))) == ([[]] * 4, [])


async def test_a_peers_allocation_of_the_same_claim_is_no_conflict():
    rig = GpuRig(1, 1)
    rig.gpu_gang("g", 3, shared="all")
    await rig.step()
    assert set(rig.bound().values()) == {rig.devices("all")[0].partition("/")[0]}
    assert (sorted(rig.consumers("all")), rig.notes()) == (["g-0", "g-1", "g-2"], [])


async def test_members_that_share_a_new_allocation_need_its_node_feature():
    rig = GpuRig(0, 0, 0, release=(1, 38))
    rig.put(machine("n1", 8).set("status.declaredFeatures", [FEATURE]))
    rig.store(resource_slice("all", gpus(1), allNodes=True, skipNodeOperations=["*"]))
    rig.gpu_gang("g", 3, shared="all")
    await rig.run()
    assert rig.bound() == dict.fromkeys(("g-0", "g-1", "g-2"), "n1")


async def test_a_members_unsupported_field_is_not_hidden_by_an_error():
    rig = GpuRig(1)
    rig.group("g", 1)
    rig.put(member("g-0").set("spec.workloadRef", {"name": "w"}))
    await rig.run()
    assert "workloadRef" in rig.condition("g-0").message


async def test_an_allocation_that_keeps_the_gang_off_its_nodes_is_given_up():
    rig = GpuRig(1, 1)
    rig.gpu_gang("g", 2, shared="all")
    rig.store(claim("all", status=allocated("n0", "gpu-0", users=())))
    rig.put(machine("n0", 8).taint("repair"))
    await rig.run()
    await rig.retry()
    assert rig.bound() == {"g-0": "n1", "g-1": "n1"}


async def test_a_gang_of_which_no_member_was_tried_gets_kube_schedulers_error():
    rig = GpuRig(1)
    rig.group("g", 2)
    rig.put(member("g-0").on("n0"), member("g-1"))
    rig.delete(member("g-0"))
    await rig.run()
    message = 'error in "DynamicResources" PodGroupPostFilter plugins: not found'
    assert (rig.verdict("g"), rig.where("g-1")) == (("False", "SchedulerError", message), "gated")


@pytest.mark.parametrize(("live", "bound"), [(True, 0), (False, 6)])
async def test_the_members_searches_share_one_filter_timeout_in_a_live_scheduler(monkeypatch, live, bound):
    rig = GpuRig(6)
    rig.queue.throttle.enabled = live
    clock = rig.clock if live else Clock()  # A simulation's own clock stands still during an attempt.
    for module in (budget, evaluation):
        monkeypatch.setattr(module, "time", SimpleNamespace(monotonic=clock))
    solve, start = Allocator.solve, clock.now

    def for_three_seconds(allocator, plan, node, views, tick):
        for _ in range(30):
            clock.advance(0.1)
            tick()
        return solve(allocator, plan, node, views, tick)

    monkeypatch.setattr(Allocator, "solve", for_three_seconds)
    rig.gpu_gang("g", 6)
    await rig.step()
    assert len(rig.bound()) == bound
    assert (clock.now - start < 10.5) == live
    assert any("timed out trying to allocate devices" in note for note in rig.notes()) == live
