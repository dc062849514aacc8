"""Gangs of the ordinary profiles, explained beside a running scheduler."""

import asyncio

import pytest
from msgspec.structs import replace

from scheduler.app.explain_backend import LiveDecisions
from scheduler.cycle.rivals.yielding import Yielding
from scheduler.explain.evaluate import Evaluator
from scheduler.explain.groups import gang_explainers
from scheduler.explain.steps import with_lock
from scheduler.framework.explain.suggestion import Suggestion
from scheduler.gangs.explain.cluster_changes import for_pods
from scheduler.server.explain import ExplainError
from scheduler.server.redaction import redacted
from tests.contrib.coscheduling import rig as coscheduling
from tests.gangs.rig import IN_ONE_RACK, GangRig, machine, member, members, plain


def api_of(rig):
    return LiveDecisions(rig.scheduler, None, leads=lambda: True, synced=lambda: True)


def helps(view):
    return {one.kind: one.change for one in view.helps}


def traces(rig):
    """Return what a dry run must leave as it is."""
    scheduler, state = rig.scheduler, rig.scheduler.state
    samples = (one for family in scheduler.metrics.registry.collect() for one in family.samples)
    return (
        [(one.name, one.labels, one.value) for one in samples if one.name.startswith(("scheduler_", "berth_"))],
        scheduler.handle.random.getstate(),
        scheduler.algorithm.next_start,
        {place: [(one.name, one.attempts) for one in entries] for place, entries in scheduler.queue.pending().items()},
        sorted((pod.uid, pod.node_name) for pod in state.pods),
        {name: [pod.uid for pod in state.nominations.on_node(name)] for name in state.nominations.nodes()},
        [(one.pod.uid, one.rejected) for one in scheduler.waiting],
        list(state.nodes.rows),
        len(state.assumed),
    )


async def waiting_in_racks():
    rig = GangRig(topology=True)
    rig.group("train", 3, **IN_ONE_RACK)
    rig.put(machine("a", 2, "a"), machine("b", 1, "b"), *members("train", 3))
    await rig.run()
    return rig


async def test_the_blocking_member_is_not_told_that_it_has_a_node():
    rig = await waiting_in_racks()
    api = api_of(rig)
    blocker, other = await api.evaluate("default", "train-2"), await api.evaluate("default", "train-0")
    assert blocker.decision.summary.result == other.decision.summary.result == "Unschedulable"
    assert (
        blocker.decision.summary.message == "default/train-2 is pending: 0/1 nodes are available: 1 Insufficient cpu."
    )
    assert other.decision.summary.message == "default/train-0 fits on a, but waits for the rest of its group"
    assert ("lowerMinCount" in helps(other.group), "lowerMinCount" in helps(blocker.group)) == (True, False)
    assert Evaluator(rig.scheduler).evaluate(rig.queue.get("default", "train-2").pod).decision.feasible.names
    for evaluation in (blocker, other):  # Clients that predate `group` get the same changes, and the filters' verdicts.
        assert helps(evaluation.why_not) == helps(evaluation.group)
        assert evaluation.decision.feasible.names
    page = api.pod("default", "train-2")
    assert (page.pod_group, page.pod_group_api) == ("default/train", "scheduling.k8s.io")


async def test_a_further_member_is_confined_to_its_groups_domain():
    rig = GangRig(topology=True)
    rig.group("train", 2, **IN_ONE_RACK)
    rig.put(machine("a0", 2, "a"), machine("b0", 1, "b"), *members("train", 3))
    await rig.run()
    view = (await api_of(rig).evaluate("default", "train-2")).group
    assert (view.result, view.member) == ("Scheduled", "default/train-2")
    assert helps(view)["addNode"] == {"like": "a0", "count": "1"}


async def test_the_search_leaves_no_trace_in_a_kubernetes_gang():
    rig = await waiting_in_racks()
    rig.put(plain("victim", -1).on("b"), plain("large").cpu("2"))
    await rig.run()
    rig.state.nominations.add(rig.queue.get("default", "train-0").pod, "a")
    before = traces(rig)
    assert (await api_of(rig).pod_group("default", "train")).helps
    assert traces(rig) == before
    await rig.retry()
    assert traces(rig) != before


async def test_the_search_leaves_members_waiting_at_permit():
    rig = coscheduling.Rig(coscheduling.node("n", 2), coscheduling.group("g", 3), *coscheduling.members("g", 3))
    await rig.step(2)
    before = traces(rig)
    view = await api_of(rig).pod_group("default", "g")
    holder = await api_of(rig).evaluate("default", "g-0")
    assert (traces(rig), rig.waiting) == (before, ["g-0", "g-1"])
    assert (view.fit, helps(view)["addNode"]["count"]) == (2, "1")
    assert holder.decision.summary.message == "default/g-0 holds n, but waits for the rest of its group"
    await rig.close()


@pytest.mark.parametrize("attempts", range(4))
async def test_advice_does_not_depend_on_how_many_members_wait_at_permit(attempts):
    rig = coscheduling.Rig(*map(coscheduling.node, "ab"), coscheduling.group("g", 3), *coscheduling.members("g", 3))
    await rig.step(attempts)
    before = traces(rig)
    assert len(rig.waiting) == attempts % 3
    assert helps(await api_of(rig).pod_group("default", "g")) == {
        "lowerRequests": {"cpu": "500m", "member": "g-0"},
        "addNode": {"like": "a", "count": "1"},
        "lowerMinMember": {"minMember": "2"},
    }
    assert traces(rig) == before
    await rig.close()


async def test_a_lower_min_member_is_suggested_if_all_members_wait_at_permit():
    rig = coscheduling.Rig(coscheduling.node("n", 2), coscheduling.group("g", 3), *coscheduling.members("g", 3))
    await rig.step(2)
    rig.terminate("g-2")
    assert helps(await api_of(rig).pod_group("default", "g")) == {"lowerMinMember": {"minMember": "2"}}
    assert rig.waiting == ["g-0", "g-1"]
    await rig.close()


@pytest.mark.parametrize(("zone", "result"), [("a", "Admitted"), ("b", "Unschedulable")])
async def test_an_edited_member_at_permit_counts_only_if_it_still_fits_on_its_node(zone, result):
    nodes = [coscheduling.node(name) for name in "ab"]
    for one in nodes:
        one["metadata"]["labels"] = {"zone": one["metadata"]["name"]}
    pods = coscheduling.pod("g-0", "g", nodeSelector={"zone": "a"}), coscheduling.pod("g-1", "g")
    rig = coscheduling.Rig(*nodes, coscheduling.group("g", 2), *pods)
    await rig.step()
    assert rig.waiting == ["g-0"]
    edit = Suggestion(
        kind="edit",
        details={},
        what=str,
        pod=lambda pod: replace(pod, spec=replace(pod.spec, node_selector={"zone": zone})),
    )
    (explainer,) = gang_explainers(rig.scheduler)
    before = traces(rig)
    assert explainer.dry_run("default/g", [for_pods("", edit, [rig.info("g-0")])]).verdict() == result
    assert traces(rig) == before
    await rig.close()


async def test_the_nominations_of_released_members_do_not_block_their_peers():
    nodes = map(coscheduling.node, "ab")
    rig = coscheduling.Rig(*nodes, coscheduling.group("g", 3), *coscheduling.members("g", 3))
    for name, node in (("g-1", "a"), ("g-2", "b")):
        rig.scheduler.state.nominations.add(rig.info(name), node)
    before = traces(rig)
    assert (await api_of(rig).pod_group("default", "g")).fit == 2
    assert traces(rig) == before


@pytest.mark.parametrize("cancel", [False, True])
async def test_a_suspended_dry_run_defers_events_and_is_undone(monkeypatch, cancel):
    monkeypatch.setattr("scheduler.concurrency.suspension._CHECKPOINT_INTERVAL", 0)
    rig = await waiting_in_racks()
    lock = rig.scheduler.lock
    request = asyncio.create_task(lock.between_attempts(api_of(rig).evaluate("default", "train-2")))
    while len(rig.state.nodes) == 2:
        assert not request.done()
        await asyncio.sleep(0)
    rig.put(machine("late", 1, "c"))
    assert "late" not in rig.state.nodes
    if cancel:
        request.cancel()
    await asyncio.wait([request])
    await lock.run_exclusive(lambda: None)
    assert request.cancelled() if cancel else request.result().group.helps
    assert (sorted(rig.state.nodes.rows), len(rig.state.pods)) == (["a", "b", "late"], 0)


async def test_a_backlog_is_scheduled_between_two_dry_runs(monkeypatch):
    for name in ("_PAUSE_FACTOR", "_MAX_PAUSE"):
        monkeypatch.setattr(f"scheduler.explain.steps.{name}", 1e12)
    monkeypatch.setattr("scheduler.cycle.scheduler.TIME_SLICE", 0)
    rig = await waiting_in_racks()
    waiting = []

    def steps():
        rig.put(*(plain(f"small{index}").cpu("0") for index in range(20)))
        yield
        waiting.append(rig.queue.counts()["active"])
        return (yield from gang_explainers(rig.scheduler)[0].group("default/train"))

    loop = asyncio.create_task(rig.scheduler.run())
    assert (await with_lock(rig.scheduler, steps())).helps
    assert (waiting, len(rig.bound())) == ([0], 20)
    rig.scheduler.stop()
    await loop


@pytest.mark.parametrize(("priority", "nodes"), [(0, 3), (-1, 2)])
async def test_advice_covers_the_waiting_pods_that_the_gang_cannot_preempt(priority, nodes):
    rig = GangRig()
    rig.group("train", 2)
    rig.put(machine("n0"), plain("running").on("n0"), *members("train", 2), plain("rival", priority))
    await rig.run()
    assert helps(await api_of(rig).pod_group("default", "train"))["addNode"]["count"] == str(nodes)
    for number in range(1, nodes + 1):
        rig.put(machine(f"n{number}"))
        rig.clock.advance(1)
        await rig.run()  # The rival is woken at once, and the gang only after its backoff.
        for _ in range(3):
            await rig.retry()
        assert ("train-0" in rig.bound()) == (number == nodes)


async def test_advice_covers_the_unschedulable_pods_of_other_schedulers():
    rig = GangRig()
    rig.scheduler.binding_cycle.check.yielding = Yielding(rig.state, rig.scheduler.profiles, 1.0)
    rig.group("train", 2)
    condition = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable"}
    foreign = (plain(name).set("spec.schedulerName", "other").set("status.conditions", [condition]) for name in "xy")
    rig.put(machine("n0"), plain("running").on("n0"), *members("train", 2), *foreign)
    assert helps(await api_of(rig).pod_group("default", "train"))["addNode"]["count"] == "4"


async def test_another_schedulers_group_is_unknown():
    rig = GangRig()
    rig.group("train", 1)
    rig.put(machine("n0"), member("train-0").set("spec.schedulerName", "other"))
    assert await api_of(rig).pod_group("default", "train") is None


async def test_one_name_in_two_kinds_needs_the_api_group():
    rig = await waiting_in_racks()
    schedulers = rig.scheduler.group_schedulers
    schedulers["example.com"] = twin = type(rig.scheduler.pod_groups).__new__(type(rig.scheduler.pod_groups))
    twin.api_group = "example.com"
    with pytest.raises(ExplainError, match=r"in each of example\.com and scheduling\.k8s\.io") as refusal:
        await api_of(rig).pod_group("default", "train")
    assert refusal.value.status == 409
    assert (await api_of(rig).pod_group("default", "train", "scheduling.k8s.io")).api_group == "scheduling.k8s.io"


async def test_other_tenants_pods_are_redacted():
    rig = GangRig()
    rig.group("train", 1)
    term = {"topologyKey": "example.com/rack", "namespaceSelector": {}, "labelSelector": {}}
    against = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    secret = plain("secret").set("metadata.namespace", "other").set("spec.affinity", against).on("a")
    rig.put(machine("a", 2, "a"), secret, member("train-0"))
    view = await api_of(rig).pod_group("default", "train")

    async def may_read(namespace):
        return namespace == "default"

    assert "secret" in repr(view)
    assert "secret" not in repr(await redacted(view, "default/train", may_read))
