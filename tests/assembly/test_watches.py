from types import SimpleNamespace
from typing import Any

import pytest

from scheduler import sdk
from scheduler.api.decode import decode_object
from scheduler.assembly.profiles import build_profiles
from scheduler.client.kinds import CRD_FIX, resource_for_kind
from scheduler.operator.active_config import ActiveConfiguration
from scheduler.simulate.simulation import Simulation
from tests.fakes.kinds import GATES, GROUPS, NODE, OTHER_GROUPS, REGISTRY, config, document, group, pod

RESOURCE = resource_for_kind(GROUPS)


def simulation(*objects, enabled=True):
    nodes = [decode_object({**NODE, "metadata": {"name": name}}) for name in "nm"]
    return Simulation([*nodes, *objects], config(document(enabled=enabled)), registry=REGISTRY, gates=GATES)


async def decide(sim, *pods):
    for each in pods:
        sim.cluster.put(decode_object(each))
    return {decision.pod.removeprefix("ns/"): decision for decision in await sim.run()}


def reload(sim, *, enabled):
    profiles = build_profiles(
        config(document(enabled=enabled)), REGISTRY, sim.scheduler.handle, former=sim.scheduler.profiles
    )
    sim.scheduler.change_profile(profiles["grouped"])


async def test_changes_requeue_pods_and_invalidate_results():
    sim = simulation(OTHER_GROUPS.stored(group()))
    assert "no group" in (await decide(sim, pod("first")))["first"].message
    sim.cluster.put(GROUPS.stored(group()))
    assert all(each.node for each in (await decide(sim, *(pod(f"p{i}") for i in range(20)))).values())
    sim.cluster.delete(RESOURCE, "ns", "g")
    assert "no group" in (await decide(sim, pod("last")))["last"].message


async def test_reload_starts_and_stops_the_watch():
    sim = simulation(GROUPS.stored(group()), enabled=False)
    for _ in range(2):
        sim.cluster.sync()
        sim.cluster.put(GROUPS.stored(group()))
        assert not list(sim.scheduler.state.objects.all(GROUPS.key))
        reload(sim, enabled=True)
        assert list(sim.scheduler.blocked) == ["grouped"]
        sim.cluster.sync()
        assert not sim.scheduler.blocked
        assert sim.scheduler.handle.watched(GROUPS).get("ns", "g")
        reload(sim, enabled=False)


async def test_unavailable_kind_blocks_only_its_profile():
    sim = simulation(GROUPS.stored(group()))
    sim.cluster.sync()
    sim.cluster.informer(RESOURCE).set_error("forbidden")
    decisions = await decide(sim, pod("a"), pod("b", "plain"))
    assert decisions["a"].message == 'plugin "NeedsGroup": forbidden'
    assert decisions["b"].node


@pytest.mark.parametrize(
    ("optional", "error", "warns"), [(True, CRD_FIX, False), (False, CRD_FIX, True), (True, "forbidden", True)]
)
async def test_only_a_missing_optional_kind_needs_no_warning(optional, error, warns, caplog):
    sim, kind = simulation(), sdk.Kind("example.com/v1", "Extra", "extras", optional=optional)
    sim.scheduler.handle.declarations.watch(sim, [kind])
    sim.cluster.sync()
    sim.cluster.informer(resource_for_kind(kind)).set_error(error)
    assert (error in caplog.text) == warns


async def test_other_components_can_watch_kinds():
    sim = simulation(GROUPS.stored(group(1)), OTHER_GROUPS.stored(group(2)))
    handle = sim.scheduler.handle
    handle.declarations.watch(sim, [OTHER_GROUPS])
    sim.cluster.sync()
    assert handle.watched(GROUPS).get("ns", "g").size == 1
    assert handle.watched(OTHER_GROUPS).get("ns", "g")["size"] == 2


class NeedsClaim(sdk.PreEnqueuePlugin, sdk.EnqueueExtensions):
    name = "NeedsGroup"
    watches = (GROUPS,)

    def __init__(self, _args, handle):
        self.groups = handle.watched(GROUPS)

    def pre_enqueue(self, pod):
        return None if self.groups.get("ns", pod.claim_names.get("gpu")) else sdk.unresolvable("no claim")

    def events_to_register(self):
        def hint(waiting, _old, new):
            return sdk.QueueingHint(waiting.claim_names.get("gpu") == f"g{new.size}")

        return [
            sdk.EventHint(GROUPS, sdk.ActionType.ADD, hint, per_pod=True),
            sdk.EventHint(sdk.EventResource.TARGET_POD, sdk.ActionType.UPDATE_POD_GENERATED_RESOURCE_CLAIM),
        ]


async def test_in_tree_hints_see_each_pods_generated_claims(monkeypatch):
    def claiming(name, claim):
        return {**pod(name), "status": {"resourceClaimStatuses": [{"name": "gpu", "resourceClaimName": claim}]}}

    monkeypatch.setitem(REGISTRY, "NeedsGroup", NeedsClaim)
    monkeypatch.setattr("scheduler.assembly.profiles.IN_TREE", REGISTRY)
    sim = simulation()
    await decide(sim, claiming("a", "g1"), claiming("b", "g2"), pod("c"))
    sim.cluster.put(GROUPS.stored(group(2, name="g2")))
    assert [name for name, each in (await decide(sim)).items() if each.node] == ["b"]
    assert (await decide(sim, claiming("c", "g2")))["c"].node


async def test_shadow_profile_gets_its_kinds():
    sim = simulation(GROUPS.stored(group()), enabled=False)
    before = document(enabled=False)
    options = SimpleNamespace(feature_gates=GATES)
    settings: Any = SimpleNamespace(
        registry=REGISTRY, options=options, source="", config=config(before), document=before
    )
    profile, _ = ActiveConfiguration(sim.scheduler, settings).in_shadow(document()["profiles"][0])
    assert not sim.scheduler.blocked
    sim.cluster.sync()
    assert vars(profile.plugins["NeedsGroup"])["groups"].get("ns", "g")
