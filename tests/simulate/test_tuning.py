"""A scheduler that is tuned for a batch does less work and makes the same decisions."""

from __future__ import annotations

import asyncio

from scheduler.client.kinds import PODS
from scheduler.client.memory import MemoryCluster
from scheduler.cycle import algorithm
from scheduler.simulate.tuning import ImmediateWriter, tune_for_batch
from tests.builders import node, pod, pod_term
from tests.simulate.admission.objects import HOST
from tests.simulate.simulating import simulation

NODES = [node(f"n{number}").label({HOST: f"n{number}"}).capacity(cpu="4", memory="8Gi") for number in range(6)]


def replicas(name, count, change=lambda each: each):
    return [change(pod(f"{name}-{number}").label(app=name).cpu("500m")) for number in range(count)]


def run(pods, *, tuned):
    made = simulation(*NODES, *pods)
    if tuned:
        tune_for_batch(made.scheduler)
    return made, [(each.pod, each.node, each.message) for each in asyncio.run(made.run())]


def test_decisions_do_not_change():
    pods = [
        *replicas("plain", 9),
        *replicas("one", 1),
        *replicas("port", 7, lambda each: each.host_port(80)),
        *replicas("apart", 7, lambda each: each.requires_pods(pod_term(HOST, {"app": "apart"}), anti=True)),
        *replicas("spread", 30, lambda each: each.spreads(HOST, labelSelector={"matchLabels": {"app": "spread"}})),
    ]
    (plain, expected), (tuned, decisions) = run(pods, tuned=False), run(pods, tuned=True)
    assert decisions == expected
    assert {event.reason for event in plain.cluster.events} == {"Scheduled", "FailedScheduling"}
    assert {event.reason for event in tuned.cluster.events} == {"FailedScheduling"}


def test_plugins_do_not_take_its_attempts_for_explanations():
    """Coscheduling and CapacityScheduling tell an explanation by its missing recorder."""
    recorders = []
    made = simulation(*NODES, pod("p"), observe=lambda _entry, decision, *_: recorders.append(decision.cycle.recorder))
    tune_for_batch(made.scheduler)
    asyncio.run(made.run())
    assert [recorder is not None for recorder in recorders] == [True]


def test_the_writer_binds_at_once_unless_the_cluster_refuses():
    cluster, told = MemoryCluster([pod("p").build()]), []
    writer = ImmediateWriter(cluster)
    assert [writer.bind_soon("default", name, "", "n0", told.append) for name in ("p", "p", "gone")] == [
        True,
        False,
        False,
    ]
    assert (told, cluster.get(PODS, "default", "p").spec.node_name) == ([True], "n0")


def test_only_the_first_replica_takes_the_full_path(monkeypatch):
    full_path, attempted = algorithm.FullPath, []

    def recording(profile, decision, **options):
        attempted.append(decision.cycle.pod.name)
        return full_path(profile, decision, **options)

    monkeypatch.setattr(algorithm, "FullPath", recording)
    run(replicas("web", 4), tuned=False)
    run(replicas("web", 4), tuned=True)
    assert attempted == ["web-0", "web-1", "web-0"]
