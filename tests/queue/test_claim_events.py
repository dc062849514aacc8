"""An event runs hints only for the pods that it can concern, and requeues the same pods as if it ran them all."""

import asyncio

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from scheduler.api.decode import decode_object
from scheduler.client.kinds import RESOURCE_CLAIMS
from scheduler.framework.events import ActionType, ClusterEvent, EventHint, EventResource
from scheduler.plugins.dynamic_resources.plugin import DynamicResources
from scheduler.queue.claim_events import FOR_USERS_ONLY
from scheduler.queue.hints import SKIP, HintMap
from tests.builders import pod
from tests.fakes.devices import DeviceRig, allocated, claim, user
from tests.framework.stubs import Filter
from tests.gangs.rig import GangRig, member
from tests.queue.entries import entry
from tests.queue.waitingroom import Room

PVC, CLAIM = EventResource.PERSISTENT_VOLUME_CLAIM, EventResource.RESOURCE_CLAIM
USED = allocated("n", "gpu-0")


def volume_claim(name, namespace="default"):
    metadata = {"name": name, "namespace": namespace, "uid": name}
    return decode_object({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata})


def mounting(name, claim_name):
    return pod(name).add("spec.volumes", {"name": "data", "persistentVolumeClaim": {"claimName": claim_name}})


@pytest.fixture
def asked(monkeypatch):
    """The names of the pods for which the queue asked whether an event helps."""
    names, strategy = [], HintMap.strategy

    def counting(self, waiting, *event):
        names.append(waiting.pod.name)
        return strategy(self, waiting, *event)

    monkeypatch.setattr(HintMap, "strategy", counting)
    return names


async def test_unrelated_events_visit_no_waiting_pod(asked):
    rig = DeviceRig(n=[])
    for index in range(20):
        rig.store(claim(f"rejected-{index}"))
        rig.put(user(f"rejected-{index}"), user(f"gated-{index}"), mounting(f"disk-{index}", f"data-{index}"))
    await rig.run()
    assert rig.queue.counts() == {"active": 0, "backoff": 0, "unschedulable": 40, "gated": 20}
    asked.clear()
    rig.store(claim("other"), claim("other", status=USED), volume_claim("other"), volume_claim("data-3", "elsewhere"))
    rig.store(claim("gated-3", metadata={"namespace": "elsewhere"}), claim("unused"))
    rig.cluster.delete(RESOURCE_CLAIMS, "default", "unused")
    rig.put(pod("running").set("spec.nodeName", "n"))
    assert asked == []
    rig.store(claim("gated-3"), volume_claim("data-3"))
    assert asked == ["gated-3", "disk-3"]
    assert (rig.where("gated-3"), rig.where("disk-3")) == ("active", "backoff")
    rig.store(claim("other"))  # Any pod may take the device that this frees.
    assert {rig.where(f"rejected-{index}") for index in range(20)} == {"backoff"}


def test_unrelated_claims_visit_no_gated_pod_group(monkeypatch):
    rig, checked, pre_enqueue = GangRig(), [], DynamicResources.pre_enqueue
    monkeypatch.setattr(
        DynamicResources, "pre_enqueue", lambda self, info: checked.append(info.name) or pre_enqueue(self, info)
    )
    for index in range(20):
        rig.group(f"g{index}", 2)
        rig.put(*(user(name, builder=member(name)) for name in (f"g{index}-0", f"g{index}-1")))
    checked.clear()
    rig.cluster.put(claim("other"))
    assert checked == []
    for names in (["g3-0", "g3-1"], ["g4-1", "g4-0"]):
        for name in names:
            assert rig.where(name) == "gated"
            rig.cluster.put(claim(name))
        assert rig.where(names[0]) == "active"
    assert {name[:2] for name in checked} == {"g3", "g4"}


def test_an_out_of_tree_plugin_with_an_in_tree_name_sees_every_event():
    plugin = Filter("VolumeBinding")
    plugin.out_of_tree, plugin.hints = True, [EventHint(PVC, ActionType.ADD)]
    room = Room(others=(plugin,))
    room.park("p", plugin.name)
    room.queue.move_all(ClusterEvent(PVC, ActionType.ADD), None, volume_claim("other"))
    assert room.where() == {"p": "backoff"}


NAMES = st.sampled_from(["a", "b", "p0-scratch"])
NAMESPACES = st.sampled_from(["default", "elsewhere"])
PLUGINS = sorted({"NodeResourcesFit", *FOR_USERS_ONLY[PVC], *FOR_USERS_ONLY[CLAIM]})
PODS = st.tuples(
    NAMESPACES,
    st.sets(st.sampled_from(["direct", "generated", "mounted", "ephemeral"])),
    NAMES,
    st.sets(st.sampled_from(PLUGINS), min_size=1, max_size=2),
)
STATUSES = st.sampled_from([None, {}, USED, allocated("n", "gpu-1")])


def waiting_pod(name, namespace, uses, claim_name):
    builder = mounting(name, claim_name) if "mounted" in uses else pod(name)
    builder = builder.uid(name).set("metadata.namespace", namespace)
    if "ephemeral" in uses:
        builder = builder.add("spec.volumes", {"name": "scratch", "ephemeral": {}})
    if "generated" in uses:
        builder = builder.add("spec.resourceClaims", {"name": "gpu", "resourceClaimTemplateName": "template"})
        builder = builder.add("status.resourceClaimStatuses", {"name": "gpu", "resourceClaimName": "b"})
    return user(name, claim_name, builder=builder) if "direct" in uses else builder


@settings(max_examples=200, deadline=None)
@given(st.lists(PODS, max_size=6), st.sampled_from([PVC, CLAIM]), NAMESPACES, NAMES, STATUSES, STATUSES)
def test_narrowing_requeues_the_pods_that_the_hints_choose(pods, resource, namespace, name, before, after):
    def version(status, namespace=namespace, name=name):
        owner = {"apiVersion": "v1", "kind": "Pod", "name": "p0", "uid": "p0", "controller": True}
        metadata = {"namespace": namespace, "uid": f"{namespace}/{name}", "ownerReferences": [owner]}
        return claim(name, status=status, metadata=metadata)

    async def check():
        rig = DeviceRig()
        rig.store(*(version({}, *key) for key in [("default", "a"), ("default", "b"), ("elsewhere", "a")]))
        entries = [
            entry(f"p{index}", plugins=plugins, pod=waiting_pod(f"p{index}", *spec))
            for index, (*spec, plugins) in enumerate(pods)
        ]
        for each in entries:
            rig.queue._unschedulable.add(each)
        make = version if resource is CLAIM else lambda _status: volume_claim(name, namespace)
        old, new = (None if status is None else make(status) for status in (before, after))
        action = ActionType.DELETE if new is None else ActionType.ADD if old is None else ActionType.UPDATE
        event = ClusterEvent(resource, action)
        expected = {each.name for each in entries if rig.queue.hints.strategy(each, event, old, new) != SKIP}
        moved = []
        rig.queue._requeue = lambda each, *_: moved.append(each.name) or "active"
        rig.queue.move_all(event, old, new)
        assert sorted(moved) == sorted(expected)

    asyncio.run(check())
