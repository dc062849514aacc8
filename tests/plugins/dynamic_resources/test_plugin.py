"""DynamicResources in the scheduling cycle."""

import asyncio
from types import SimpleNamespace

import pytest

from scheduler.client.kinds import DEVICE_TAINT_RULES, RESOURCE_CLAIMS
from scheduler.concurrency.allowance import share_time
from scheduler.devices.solver import Solver
from scheduler.framework.interface import PostFilterResult
from scheduler.framework.status import SKIP, Code, PluginError, unschedulable
from scheduler.plugins.dynamic_resources import DynamicResources, budget, evaluation
from tests.builders import node, pod, state
from tests.fakes.devices import (
    DRIVER,
    DeviceRig,
    allocated,
    claim,
    device_class,
    exactly,
    first_available,
    gpu,
    gpus,
    model_is,
    puzzle,
    resource_slice,
    selectors,
    taint_rule,
    user,
)
from tests.plugins.harness import cycle_of, filtered, raw_scores

PLUGIN = DynamicResources()
GPU = "example.com/gpu"


async def test_pods_without_devices_pass_all_points():
    cycle = cycle_of(state([node("n")]), pod("p").requests({GPU: "1"}))
    assert PLUGIN.pre_filter(cycle) is SKIP
    assert raw_scores(PLUGIN, cycle) == {"n": 0}
    assert PLUGIN.post_filter(cycle) == PostFilterResult(unschedulable())
    assert PLUGIN.reserve(cycle, "n") is None
    assert PLUGIN.pre_bind_pre_flight(cycle, "n") is SKIP
    assert await PLUGIN.pre_bind(cycle, "n") is None


def test_filter_and_score_fail_without_pre_filter():
    cycle = cycle_of(state([node("n")]), user("p"))
    status = filtered(PLUGIN, cycle)["n"]
    assert (status.code, status.message) == (Code.ERROR, "not found")
    assert PLUGIN.reserve(cycle, "n").code is Code.ERROR
    with pytest.raises(PluginError, match="not found"):
        PLUGIN.score(cycle, cycle.nodes)


async def test_a_device_is_not_chosen_twice_before_it_is_written():
    rig = DeviceRig(n=gpus(2))
    rig.store(*map(claim, "abc"))
    rig.put(*map(user, "abc"))
    while rig.scheduler.schedule_next():
        pass
    await rig.scheduler.settle()
    assert [rig.devices(name) for name in "abc"] == [["n/gpu-0"], ["n/gpu-1"], []]
    assert (rig.node_of("a"), rig.consumers("a")) == ("n", ["a"])
    assert rig.claim("a").metadata.finalizers == ("resource.kubernetes.io/delete-protection",)
    assert "1 cannot allocate all claims" in rig.message("c")


async def test_a_pod_is_gated_until_its_claim_exists():
    rig = DeviceRig(n=gpus(1))
    rig.put(user("p"))
    await rig.run()
    assert rig.where("p") == "gated"
    rig.store(claim("p"))
    await rig.retry()
    assert rig.node_of("p") == "n"


@pytest.mark.parametrize(
    "change",
    [
        lambda rig: rig.store(claim("old")),
        lambda rig: rig.cluster.delete(RESOURCE_CLAIMS, "default", "old"),
        lambda rig: rig.cluster.delete(DEVICE_TAINT_RULES, "", "rule"),
        lambda rig: rig.store(resource_slice("n", gpus(3))),
    ],
)
async def test_a_waiting_pod_is_retried_when_a_device_becomes_available(change):
    rig = DeviceRig(n=gpus(2))
    rig.store(claim("old", status=allocated("n", "gpu-0")), taint_rule("rule", device="gpu-1"), claim("p"))
    rig.put(user("p"))
    await rig.run()
    rig.store(claim("unrelated"))
    assert rig.where("p") == "unschedulable"
    change(rig)
    await rig.retry()
    assert rig.node_of("p") == "n"


async def test_replicas_with_different_claims_are_scored_by_their_own_alternatives():
    rig = DeviceRig(a=gpus(4), h=gpus(4, model="h100"))
    for index, models in enumerate([("a100", "h100"), ("h100", "a100")] * 2):
        owner = {"ownerReferences": [{"uid": f"p{index}", "controller": True}]}
        rig.store(claim(f"c{index}", first_available(*({"selectors": model_is(m)} for m in models)), metadata=owner))
        replica = pod(f"p{index}").uid(f"p{index}")
        replica = replica.add("spec.resourceClaims", {"name": "gpu", "resourceClaimTemplateName": "t"})
        rig.put(replica.add("status.resourceClaimStatuses", {"name": "gpu", "resourceClaimName": f"c{index}"}))
    await rig.run()
    assert [rig.node_of(f"p{index}") for index in range(4)] == ["a", "h", "a", "h"]


async def test_pods_share_a_claim():
    rig = DeviceRig(a=gpus(1), b=gpus(1))
    rig.store(claim("shared"))
    rig.put(*(user(f"p{index}", "shared") for index in range(8)))
    for _ in range(2):
        while rig.scheduler.schedule_next():
            pass
        await rig.scheduler.settle()
        rig.end_backoffs()
    assert {rig.node_of(f"p{index}") for index in range(8)} == {rig.devices("shared")[0][0]}
    assert len(rig.consumers("shared")) == 8


@pytest.mark.parametrize(("users", "expected"), [((), "b"), (("p",), "b"), (("somebody",), "")])
async def test_an_allocation_on_a_full_node_is_given_up_unless_others_use_it(users, expected):
    rig = DeviceRig(a=gpus(1), b=gpus(1))
    rig.put(pod("hog").cpu("8").on("a"))
    rig.store(claim("p", status=allocated("a", "gpu-0", users=users)))
    rig.put(user("p").cpu("1"))
    await rig.run()
    await rig.retry()
    assert (rig.node_of("p"), rig.devices("p")) == (expected, [f"{expected or 'a'}/gpu-0"])


async def test_an_extended_resource_gets_a_claim_unless_the_node_has_a_device_plugin():
    rig = DeviceRig(dra=gpus(3))
    rig.put(node("plugin").capacity(cpu="8", **{GPU: "2"}))
    rig.store(device_class(extendedResourceName=GPU))
    rig.put(*(pod(name).requests({GPU: "2"}) for name in "pqr"))
    await rig.run()
    by_node = {rig.node_of(name): rig.pod(name).status.extended_resource_claim_status for name in "pqr"}
    (created,) = rig.cluster.list(RESOURCE_CLAIMS)
    assert (by_node["plugin"], by_node[""]) == (None, None)
    assert by_node["dra"].resource_claim_name == created.metadata.name
    assert [each.request_name for each in by_node["dra"].request_mappings] == ["container-0-request-0"]
    assert rig.devices(created.metadata.name) == ["dra/gpu-0", "dra/gpu-1"]


async def test_a_claim_and_a_device_plugin_on_one_node_need_no_second_claim():
    rig = DeviceRig(n=gpus(1))
    rig.put(node("n").capacity(cpu="8", **{GPU: "1"}))
    rig.store(device_class(extendedResourceName=GPU), claim("p"))
    rig.put(user("p").requests({GPU: "1"}))
    await rig.run()
    assert (rig.node_of("p"), len(rig.cluster.list(RESOURCE_CLAIMS))) == ("n", 1)


async def test_a_bad_selector_fails_only_its_own_pod():
    rig = DeviceRig(n=gpus(2))
    rig.store(claim("bad", exactly(selectors=selectors(f'device.attributes["{DRIVER}"].speed > 1'))), claim("good"))
    rig.put(user("bad"), user("good"))
    await rig.run()
    assert "claim default/bad: selector #0 on device gpu.example.com/n/gpu-0: CEL runtime error" in rig.message("bad")
    assert (rig.condition("bad").reason, rig.node_of("good")) == ("SchedulerError", "n")


@pytest.mark.parametrize(("live", "first"), [(True, 0.5), (False, 1.5)])
async def test_a_hard_search_yields_times_out_and_is_then_cut_short(monkeypatch, live, first):
    monkeypatch.setattr(budget, "_LONGEST", 0.5)
    if live:
        share_time()
    starts, start = [], budget.Budget.__init__
    monkeypatch.setattr(
        budget.Budget, "__init__", lambda self, seconds: (starts.append(seconds), start(self, seconds))[1]
    )
    devices, hard = puzzle(24, 12)
    rig = DeviceRig(n=devices)
    rig.store(hard)
    rig.put(user("hard"))
    attempt = asyncio.create_task(rig.scheduler.lock.run_exclusive(rig.scheduler.schedule_next))
    await asyncio.sleep(0)
    assert rig.scheduler.lock.held  # The attempt is suspended, and this coroutine runs.
    await attempt
    await rig.retry()
    assert "node n: timed out trying to allocate devices" in rig.message("hard")
    assert starts == [first, 0.005]


@pytest.mark.parametrize(("live", "puzzles", "attempts"), [(False, 3, 1), (True, 3, 3), (True, 1, 1)])
async def test_a_pod_is_placed_although_its_searches_together_outlast_the_filter_timeout(
    monkeypatch, live, puzzles, attempts
):
    """Each puzzle takes 9 s. A simulation limits each node, and a live attempt continues the previous one."""
    devices, hard = puzzle(10, 4)
    spare = [gpu(f"gpu-{index}", str(index), index) for index in range(10)]
    rig = DeviceRig(
        **{f"n{index}": [{"name": f"bare-{n}"} for n in range(index)] + devices for index in range(puzzles)},
        spare=spare,
    )
    rig.queue.throttle.enabled = live
    rig.store(hard)
    rig.put(user("hard"))
    for module in (budget, evaluation):
        monkeypatch.setattr(module, "time", SimpleNamespace(monotonic=rig.clock))
    search, lengths = Solver._search, []

    def slowly(solver):
        for _ in range(90 * (solver._offers[0].devices.bit_count() > len(spare))):
            rig.clock.advance(0.1)
            yield
        yield from search(solver)

    monkeypatch.setattr(Solver, "_search", slowly)
    while not rig.node_of("hard") and len(lengths) < 10:
        rig.clock.advance(61)
        rig.queue.flush_backoff()
        start = rig.clock.now
        await rig.run()
        lengths.append(rig.clock.now - start)
    assert (rig.node_of("hard"), len(lengths), round(sum(lengths))) == ("spare", attempts, 9 * puzzles)
    assert (max(lengths) < 10.2) == live
