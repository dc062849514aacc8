"""A member preempts only if its group could then reach its quorum."""

import asyncio
import itertools

import pytest

from scheduler.contrib.coscheduling import prospects
from scheduler.contrib.coscheduling.pod_group import LABEL
from scheduler.explain.evaluate import Evaluator
from scheduler.sdk import simulate
from tests.contrib.coscheduling.rig import GATE, config, group, members, node, pod

HOSTNAME = "kubernetes.io/hostname"
OWN = {"labelSelector": {"matchLabels": {LABEL: "g"}}}
APART = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [{**OWN, "topologyKey": HOSTNAME}]}}
TOGETHER = {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [{**OWN, "topologyKey": "zone"}]}}
SPREAD = [{**OWN, "topologyKey": HOSTNAME, "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}]


def full(*cpus, priority=0, prefix="n"):
    """Nodes that are filled with pods of one CPU."""
    for index, cpu in enumerate(cpus):
        name = f"{prefix}{index}"
        made = node(name, cpu)
        made["metadata"]["labels"] = {HOSTNAME: name, "zone": "z", "pool": prefix}
        yield made
        yield from (pod(f"on-{name}-{each}", nodeName=name, phase="Running", priority=priority) for each in range(cpu))


def gang(*cpus, first=0, **spec):
    return [pod(f"g-{index}", "g", cpu, **{"priority": 10, **spec}) for index, cpu in enumerate(cpus, first)]


def indexed(pods):
    for one in pods:
        one["metadata"]["labels"]["index"] = one["metadata"]["name"]
    return pods


def outcome(manifests, document=None):
    document = document or config(podGroupBackoffSeconds=0)
    decisions = simulate(manifests, config=document, self_check=True).values()
    return sum(bool(one.node) for one in decisions), sum(len(one.victims) for one in decisions), list(decisions)


HOPELESS = {
    "too few nodes": (3, [*full(1, 1), *gang(1, 1, 1)]),
    "higher priorities": (2, [*full(1), *full(1, priority=10, prefix="m"), *gang(1, 1)]),
    "fragmented": (3, [*full(3, 3), *gang(2, 2, 2)]),
    "one member is too large": (2, [*full(2, 2), *gang(1, 3)]),
    "sizes add up": (3, [*full(4), *gang(1, 2, 2)]),
    "large members share no node": (3, [*full(5, 5), *gang(3, 3, 4)]),
    "node selector": (2, [*full(1), *full(4, prefix="m"), *gang(1, 1, nodeSelector={"pool": "n"})]),
    "another member's node selector": (2, [*full(4), *gang(1), *gang(1, first=1, nodeSelector={"pool": "none"})]),
    "anti-affinity": (3, [*full(4, 4), *gang(1, 1, 1, affinity=APART)]),
    "anti-affinity of an indexed job": (3, [*full(4, 4), *indexed(gang(1, 1, 1, affinity=APART))]),
    "spread": (2, [*full(4), *full(1, priority=10, prefix="m"), *gang(1, 1, topologySpreadConstraints=SPREAD)]),
    "a small member is gated": (2, [*full(2), *gang(1, 2), *gang(1, first=2, **GATE)]),
    "a member fits at once": (3, [node("free"), *full(1), *gang(1, 1, 1)]),
    "many nodes": (41, [*full(*[1] * 40), *gang(*[1] * 41)]),
}
FEASIBLE = {
    "every node": (2, [*full(1, 1), *gang(1, 1)]),
    "more members than the quorum": (2, [*full(1, 1), *gang(1, 1, 1)]),
    "an extra member is too large": (2, [*full(1, 1), *gang(1, 1, 9)]),
    "different sizes": (3, [*full(3, 2), *gang(3, 1, 1)]),
    "a member fits at once": (2, [node("free"), *full(1), *gang(1, 1)]),
    "a member is bound": (3, [node("own"), pod("g-9", "g", nodeName="own", priority=10), *full(2), *gang(1, 1)]),
    "anti-affinity": (2, [*full(4, 4), *indexed(gang(1, 1, affinity=APART))]),
    "affinity to another member": (2, [*full(3), *gang(1), *gang(2, first=1, affinity=TOGETHER)]),
    "spread": (4, [*full(2, 2), *gang(1, 1, 1, 1, topologySpreadConstraints=SPREAD)]),
    "a member has a higher priority": (
        2,
        [*full(1), *full(1, priority=10, prefix="m"), *gang(1), *gang(1, first=1, priority=20)],
    ),
    "many nodes": (40, [*full(*[1] * 40), *gang(*[1] * 40)]),
}


@pytest.mark.parametrize(("size", "manifests"), HOPELESS.values(), ids=HOPELESS)
def test_a_gang_that_cannot_fit_evicts_nothing(size, manifests):
    bound, evicted, decisions = outcome([group("g", size), *manifests])
    assert (bound, evicted) == (0, 0)
    assert any("PodGroup default/g needs nodes for" in one.message for one in decisions)


@pytest.mark.parametrize(("size", "manifests"), FEASIBLE.values(), ids=FEASIBLE)
def test_a_gang_that_can_fit_preempts_as_if_there_were_no_check(size, manifests, monkeypatch):
    checked = outcome([group("g", size), *manifests])[:2]
    monkeypatch.setattr(prospects.Prospects, "why_hopeless", lambda *_: "")
    assert checked == outcome([group("g", size), *manifests])[:2]
    assert checked[1] > 0


@pytest.mark.parametrize(
    ("size", "maximum", "fits"), [(2, 9, True), (2, 1, False), (3, 9, False)], ids=["fits", "max", "sum of mins"]
)
def test_a_gang_reclaims_only_if_its_quota_admits_it(size, maximum, fits):
    def quota(namespace, **spec):
        meta = {"name": "q", "namespace": namespace}
        return {"apiVersion": "scheduling.x-k8s.io/v1alpha1", "kind": "ElasticQuota", "metadata": meta, "spec": spec}

    document = config()
    plugins = document["profiles"][0]["plugins"]
    plugins["multiPoint"] = {
        "enabled": [{"name": "CapacityScheduling"}, {"name": "Coscheduling"}],
        "disabled": [{"name": "DefaultPreemption"}],
    }
    quotas = [quota("default", min={"cpu": 2}, max={"cpu": maximum}), quota("b", min={"cpu": 2})]
    borrowers = [pod(f"b{index}", namespace="b", nodeName="n", priority=99) for index in range(4)]
    bound, evicted, _ = outcome([node("n", 4), *quotas, *borrowers, group("g", size), *gang(*[1] * size)], document)
    assert (bound, evicted) == ((2, 2) if fits else (0, 0))


async def schedule(rig):
    for _ in range(6):
        rig.now += 11
        rig.scheduler.queue.flush_backoff()
        await rig.step(6)


@pytest.mark.parametrize(
    "change", [[node("new")], list(full(1, prefix="m")), [group("g", 2)]], ids=["free node", "full node", "minMember"]
)
async def test_the_gang_preempts_once_it_can_fit(start, change):
    rig = start(*full(1, 1), group("g", 3), *gang(1, 1, 1))
    await schedule(rig)
    assert rig.bound == ["on-n0-0", "on-n1-0"]
    reason = "PodGroup default/g needs nodes for 3 more pods, and at most 2 would fit after all possible evictions"
    assert f"preemption: {reason}." in rig.message("g-0")
    preview = Evaluator(rig.scheduler).evaluate(rig.info("g-0")).preemption
    assert (preview.helps, reason in preview.sentence) == (False, True)
    rig.put(*change)
    await schedule(rig)
    assert {name[0] for name in rig.bound} == {"g"}


@pytest.fixture
def searches(monkeypatch):
    calls, search = [], prospects.most_placeable
    monkeypatch.setattr(prospects, "most_placeable", lambda *args: calls.append(args) or search(*args))
    return calls


async def test_the_members_share_one_search(start, searches):
    rig = start(*full(1, 1), group("g", 20), *members("g", 20, priority=10))
    await rig.step(20)
    assert (len(rig.tried), len(searches)) == (20, 1)


@pytest.mark.looptime
async def test_a_slow_search_is_repeated_only_after_a_pause(start, searches, monkeypatch):
    rig = start(*full(1), group("g", 2), *gang(1, 1))
    search = prospects.most_placeable

    def slowly(*args):
        rig.now += 1
        return search(*args)

    monkeypatch.setattr(prospects, "most_placeable", slowly)
    monkeypatch.setattr(prospects, "perf_counter", lambda: rig.now)
    await rig.step(2)
    rig.put(*full(1, prefix="m"))
    rig.scheduler.queue.activate([("default", "g-0"), ("default", "g-1")])
    await rig.step(2)
    assert (len(rig.tried), len(searches)) == (4, 1)
    await asyncio.sleep(11)
    await schedule(rig)
    assert rig.bound == ["g-0", "g-1"]


async def test_a_search_is_never_slow_on_a_virtual_clock(start, monkeypatch):
    """Otherwise the result of a simulation would depend on the speed of the machine."""
    monkeypatch.setattr(prospects, "perf_counter", itertools.count().__next__)
    rig = start(*full(1), group("g", 2), *gang(1, 1))
    await schedule(rig)
    rig.put(*full(1, prefix="m"))
    await schedule(rig)
    assert rig.bound == ["g-0", "g-1"]
