"""Objects that cannot be read are reported, and never free room."""

from __future__ import annotations

import msgspec
import pytest

from scheduler.api.objects import ObjectMeta, Service
from scheduler.app.pod_resources import PodResources
from scheduler.cli.main import main
from scheduler.client.kinds import NODES, PODS, SERVICES
from scheduler.client.wire import ObjectReader, Unreadable
from scheduler.cycle import self_check
from tests.builders import node, pod, pod_term
from tests.cycle.rig import PROFILE, Rig

ZONE = "topology.kubernetes.io/zone"
DAMAGES = {
    "quantity": lambda builder: builder.cpu("many"),
    "time": lambda builder: builder.set("status.startTime", "yesterday"),
    "type": lambda builder: builder.set("spec.containers", 3),
}
damages = pytest.mark.parametrize("damage", DAMAGES.values(), ids=DAMAGES)


@pytest.fixture
def rig():
    rig = Rig(checked=self_check.check)
    rig.cluster.informer(PODS).add_handler(PodResources(rig.scheduler).pod)
    rig.put(node("n").zone("a"))
    return rig


def deliver(rig, document, resource=PODS):
    item = ObjectReader(resource).item(msgspec.Raw(msgspec.json.encode(document)))
    rig.cluster.put(item.partial if isinstance(item, Unreadable) else item)


@damages
@pytest.mark.parametrize("known", [False, True])
@pytest.mark.parametrize("end", [Rig.put, Rig.delete])
async def test_an_unreadable_pod_closes_its_node_until_it_is_readable_or_deleted(rig, damage, known, end, caplog):
    placed = pod("odd").cpu("1").on("n")
    if known:
        rig.put(placed)
    deliver(rig, damage(placed).document)
    deliver(rig, damage(placed).document)
    rig.put(node("n").capacity(cpu="64"), pod("late").priority(2_000_001_000))
    await rig.run()
    assert "Too many pods" in rig.condition("late").message
    assert rig.node_of("odd") == "n"
    (note,) = rig.notes("UnreadableObject")
    assert note.startswith("Pod default/odd cannot be read, so node n accepts no new pods: ")
    assert caplog.messages == [note]
    assert rig.metrics.object_errors.labels("Pod").value == 2
    end(rig, placed)
    await rig.run()
    assert rig.node_of("late") == "n"


@damages
async def test_the_anti_affinity_of_an_unreadable_pod_still_applies(rig, damage):
    deliver(rig, damage(pod("odd").on("n").requires_pods(pod_term(ZONE, {"app": "a"}), anti=True)).document)
    rig.put(node("m").zone("a"), pod("repelled").label(app="a"), pod("other"))
    await rig.run()
    assert (rig.node_of("repelled"), rig.node_of("other")) == ("", "m")


@damages
@pytest.mark.parametrize("scheduler", [PROFILE, "another"])
async def test_an_unreadable_pending_pod_waits_until_it_is_readable(rig, damage, scheduler):
    pending = pod("odd").scheduler(scheduler)
    rig.put(pending, pod("plain"))
    deliver(rig, damage(pending).document)
    await rig.run()
    assert (rig.node_of("odd"), rig.node_of("plain")) == ("", "n")
    rig.put(pending)
    await rig.run()
    assert bool(rig.node_of("odd")) == (scheduler == PROFILE)


async def test_an_assumed_pod_that_becomes_unreadable_keeps_its_room(rig):
    rig.put(pod("odd").cpu("1"))
    rig.scheduler.schedule_next()
    rig.put(pod("odd").cpu("many"))
    assert rig.state.nodes.requested[0, 0] == 1000
    await rig.run()
    assert not rig.state.assumed
    assert rig.state.nodes.requested[0, 0] == 1000


@pytest.mark.parametrize("broken", [node("n").capacity(cpu="many"), node("n").set("spec.taints", 3)])
async def test_an_unreadable_node_accepts_no_pods_until_it_is_readable(rig, broken):
    deliver(rig, broken.document, NODES)
    rig.put(pod("p").tolerates())
    await rig.run()
    assert not rig.node_of("p")
    assert rig.metrics.object_errors.labels("Node").value == 1
    rig.put(node("n"))
    await rig.run()
    assert rig.node_of("p") == "n"


def test_other_kinds_keep_their_last_readable_version(rig):
    stored = rig.cluster.put(Service(metadata=ObjectMeta(namespace="a", name="s", uid="1")))
    deliver(rig, {"metadata": {"namespace": "a", "name": "s", "uid": "1"}, "spec": 3}, SERVICES)
    assert rig.state.objects.get("Service", "a", "s") is stored
    assert len(rig.notes("UnreadableObject")) == 1
    rig.cluster.delete(SERVICES, "a", "s")
    assert rig.state.objects.get("Service", "a", "s") is None


def test_events_are_repeated_only_for_objects_that_are_still_isolated(rig):
    rig.put(pod("stays").cpu("many"), pod("repaired").cpu("many"), pod("repaired"))
    rig.handlers.errors.repeat_events()
    assert [event.regarding.name for event in rig.cluster.events] == ["stays", "repaired", "stays"]


def test_simulate_rejects_an_unreadable_pod_by_name(tmp_path, capsys):
    odd = pod("odd").on("n").set("status.startTime", "yesterday").set("kind", "Pod")
    items = [each.set("apiVersion", "v1").document for each in (node("n").set("kind", "Node"), odd)]
    file = tmp_path / "cluster.json"
    file.write_bytes(msgspec.json.encode({"apiVersion": "v1", "kind": "List", "items": items}))
    assert main(["simulate", "-f", str(file)]) == 2
    assert "Pod default/odd: 'yesterday' is not a time" in capsys.readouterr().err
