"""Counting copies gives the same result as scheduling each of them."""

from __future__ import annotations

import asyncio
import random
from functools import partial

import pytest
from msgspec.structs import replace

from scheduler.framework.interface import ReservePlugin
from scheduler.framework.status import unschedulable
from scheduler.simulate import capacity, counting
from scheduler.simulate.admission.quota import QuotaLedger
from scheduler.simulate.progress import unseen
from tests.builders import node, pod, pod_term
from tests.simulate import simulating
from tests.simulate.admission.objects import HOST, quota
from tests.simulate.test_capacity import filled
from tests.simulate.test_copies import workload

SEEDS = range(100)
WEB = pod("web").label(app="web").cpu("1")
GPU = "example.com/gpu"


def host(name, **amounts):
    return node(name).label({HOST: name}).capacity({"cpu": "4", "memory": "64Gi", "pods": "110"} | amounts)


def profile(**fields):
    return {"profiles": [{"schedulerName": "default-scheduler", **fields}]}


def generated(seed):
    """Return a pod, a cluster and options. Most can be counted; the rest have a rule that spans nodes."""
    draw = random.Random(seed)

    def sometimes(share):
        return draw.random() < share

    items = []
    for number in range(draw.randint(1, 4)):
        name = f"n{number}"
        amounts = {"cpu": draw.choice(["1", "3500m", "5"]), "memory": draw.choice(["2Gi", "9Gi"])}
        made = host(name, **amounts, pods=str(draw.randint(1, 7)), **{GPU: str(draw.randint(0, 3))})
        items.append(made.taint("t") if sometimes(0.2) else made)
        running = (
            pod(f"p{number}").namespace(draw.choice(["default", "other"])).cpu(draw.choice(["500m", "2"])).on(name)
        )
        items += [running.host_port(80) if sometimes(0.4) else running] * sometimes(0.5)
    copy = pod("web").label(app="web").cpu(draw.choice(["0", "300m", "1"])).memory(draw.choice(["100Mi", "1500Mi"]))
    for share, change in (
        (0.5, lambda each: each.tolerates("t")),
        (0.2, lambda each: each.host_port(80)),
        (0.3, lambda each: each.container(name="gpu", resources={"limits": {GPU: "1", "cpu": "0", "memory": "0"}})),
        (0.3, lambda each: each.volume("settings", configMap={"name": "settings"})),
        (0.1, lambda each: each.spreads(HOST, labelSelector={"matchLabels": {"app": "web"}})),
        (0.1, lambda each: each.requires_pods(pod_term(HOST, {"app": "web"}), anti=True)),
    ):
        copy = change(copy) if sometimes(share) else copy
    if sometimes(0.4):
        limits = [{"pods": draw.randint(2, 6)}, {"requests.cpu": "3100m"}, {"requests.memory": "3Gi"}]
        items.append(quota(draw.choice(limits)))
    ignoring = profile(pluginConfig=[{"name": "NodeResourcesFit", "args": {"ignoredResources": [GPU]}}])
    options = {"config": ignoring if sometimes(0.3) else None, "limit": draw.randint(1, 8) if sometimes(0.3) else None}
    return copy, items, options


def without_placement(filling):
    room = tuple(replace(each, short_on=0) for each in filling.room)
    return replace(filling, where={}, where_estimated=False, room=room, binds="")


def compare(seed):
    """Return whether the two methods agree on a generated input, and how the shortcut got its result."""
    copy, items, options = generated(seed)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(capacity, "is_countable", lambda *_, **__: False)
        scheduled = filled(copy, *items, **options)
    with pytest.MonkeyPatch.context() as patch:
        occupied = []
        patch.setattr(capacity, "occupy", lambda *args: occupied.append(counting.occupy(*args)))
        patch.setattr(capacity, "DEFAULT_FILL_PODS", 0)  # counts even a few copies that a quota or limit stops
        patch.setattr(capacity, "most_scheduled", lambda limit, _: limit or 1_000)
        counted = filled(copy, *items, **options)
    if counted.where_estimated:
        return without_placement(counted) == without_placement(scheduled), "estimated"
    return counted == scheduled, "counted" if occupied else "scheduled"


def test_counting_matches_scheduling_each_copy():
    results = {seed: compare(seed) for seed in SEEDS}
    assert [seed for seed, (agree, _) in results.items() if not agree] == []
    methods = [method for _, method in results.values()]
    assert min(map(methods.count, ("counted", "estimated", "scheduled"))) >= 10


@pytest.mark.parametrize(
    ("target", "name", "fault"),
    [
        (counting, "_NODE_LOCAL_FILTERS", counting._NODE_LOCAL_FILTERS | {"PodTopologySpread"}),
        (counting, "_NODE_LOCAL_FILTERS", counting._NODE_LOCAL_FILTERS | {"InterPodAffinity"}),
        (QuotaLedger, "room_for", lambda _self, _pod, most: most),
        (QuotaLedger, "charge", lambda *_: None),
    ],
)
def test_the_comparison_detects_a_wrong_count(monkeypatch, target, name, fault):
    monkeypatch.setattr(target, name, fault)
    assert not all(compare(seed)[0] for seed in SEEDS)


@pytest.mark.parametrize("hard", [{"pods": "700k"}, {"requests.cpu": "700"}, {"pods": "700k", "cpu": "1e2000"}])
def test_a_large_quota_caps_the_count(hard):
    found = filled(WEB.cpu("1m"), host("a", cpu="1k", pods="1M"), host("b", cpu="3k", pods="3M"), quota(hard))
    assert (found.copies, found.ended, found.rejected, found.where_estimated) == (700_000, True, True, True)
    assert found.where == {"b": 525_000, "a": 175_000}


def test_a_small_quota_leaves_placement_to_the_scheduler():
    found = filled(WEB, host("a"), host("b", cpu="400"), quota({"pods": 3}))
    assert (found.where, found.where_estimated) == ({"b": 3}, False)


def test_totals_may_exceed_64_bits():
    found = filled(pod("web"), *(host(name, pods="4E") for name in "abc"))
    assert found.copies == found.room[0].free_before == 12 * 10**18


def test_a_pending_pod_that_follows_the_copies_takes_room():
    follower = pod("cache").cpu("1").priority(1).requires_pods(pod_term(HOST, {"app": "web"}))
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(capacity, "occupy", None)
        assert filled(WEB, host("a"), follower).ended


def test_anti_affinity_to_one_ordinal_stops_a_stateful_set():
    guard = pod("guard").requires_pods(pod_term(HOST, {"apps.kubernetes.io/pod-index": "2"}), anti=True).on("a")
    database = workload("StatefulSet")

    async def run():
        simulation = simulating.simulation(host("a"), guard)
        await simulation.run()
        return await capacity.fill(simulation, database.template, unseen, workload=database)

    assert asyncio.run(run()).copies == 2


class TwoOnly(ReservePlugin):
    name = "TwoOnly"
    reserved = 0

    def reserve(self, cycle, node):
        self.reserved += 1
        return unschedulable("two are enough") if self.reserved > 2 else None

    def unreserve(self, cycle, node):
        pass


def test_a_plugin_without_a_filter_can_limit_the_copies(monkeypatch):
    registry = {**simulating.REGISTRY, "TwoOnly": lambda *_: TwoOnly()}
    monkeypatch.setattr(simulating, "REGISTRY", registry)
    monkeypatch.setattr(simulating, "load_config", partial(simulating.load_config, known_plugins=registry))
    assert filled(WEB, host("a"), config=profile(plugins={"reserve": {"enabled": [{"name": "TwoOnly"}]}})).copies == 2


@pytest.mark.parametrize("total", range(12))
def test_shares_add_up_and_fit(total):
    counts = {0: 1, 3: 0, 4: 7, 9: 3}
    shares = counting.proportional_share(counts, total)
    assert sum(shares.values()) == total
    assert all(0 <= shares[row] <= count for row, count in counts.items())
