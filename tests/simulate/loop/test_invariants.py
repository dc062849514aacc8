"""Properties of the end state that hold for any mix of changes, whatever the order of events."""

import os
import random
from collections import Counter

import pytest

from scheduler.api.conditions import is_terminal
from scheduler.api.requests import existing_requests
from scheduler.client.kinds import PODS
from scheduler.simulate.loop.replacements import Replacements
from scheduler.simulate.simulation import Simulation
from tests.simulate.loop.clusters import budget, manifest, node, quota, running, workload

SEEDS = range(int(os.environ.get("BERTH_END_STATES", "40")))
NODES, CPUS = "abcd", 4
CONF = 'actions: "enqueue, allocate, preempt"\ntiers: [{plugins: [{name: priority}, {name: predicates}]}]'


def scenario(rng, scheduler):
    """Return a dump, manifests and flags."""
    slots = [name for name in NODES for _ in range(CPUS - 1)]
    rng.shuffle(slots)
    dump, apply, flags = [node(name, CPUS) for name in NODES], [], []
    for index in range(rng.randint(2, 4)):
        kind, name = rng.choice(["Deployment", "Deployment", "StatefulSet", "Job", "DaemonSet"]), f"w{index}"
        pod = {"priority": rng.randrange(4), "schedulerName": scheduler}
        if kind == "DaemonSet":
            nodes, pod["cpu"] = NODES, 0.25
        else:
            nodes = [slots.pop() for _ in range(rng.randint(1, 3))]
        spec = {"podManagementPolicy": rng.choice(["Parallel", "OrderedReady"])} if kind == "StatefulSet" else {}
        dump += workload(kind, name, nodes, spec, **pod)
        if rng.random() < 0.4:
            dump.append(budget(name, maxUnavailable=rng.randint(0, 2)))
        if kind != "Job" and rng.random() < 0.4:
            apply.append(
                manifest(kind, name, rng.randint(1, 4), spec, **pod | {"cpu": rng.randint(1, 2), "image": "v2"})
            )
        elif kind != "DaemonSet" and rng.random() < 0.3:
            flags.append(f"--scale={kind}/{name}={rng.randint(0, 5)}")
    if slots and rng.random() < 0.2:
        dump.append(running("bare", slots.pop()))
    if rng.random() < 0.2:
        dump.append(quota(pods=str(rng.randint(4, 12))))
    if rng.random() < 0.7:
        apply.append(manifest("Deployment", "new", rng.randint(1, 3), cpu=3, priority=9, schedulerName=scheduler))
    flags += [f"{rng.choice(['--drain', '--without-node'])}={name}" for name in rng.sample(NODES, rng.randint(0, 2))]
    rng.shuffle(flags)
    return dump, apply, flags


@pytest.fixture
def violations(simulate, monkeypatch, tmp_path):
    """Return a function that runs a seed's scenario and names the properties that its end state violates."""
    simulations, run = [], Simulation.run
    monkeypatch.setattr(Simulation, "run", lambda self, *args: simulations.append(self) or run(self, *args))
    (tmp_path / "conf").write_text(CONF)

    def check(seed):
        simulations.clear()
        scheduler = "volcano" if seed % 4 == 3 else "default-scheduler"
        dump, apply, flags = scenario(random.Random(seed), scheduler)
        conf = [f"--volcano-conf={tmp_path}/conf"] * (scheduler == "volcano")
        end = simulate(dump, *flags, *conf, "--fail-on=pending", apply=apply)
        pods = {pod.metadata.name: pod for pod in simulations[0].cluster.list(PODS) if not is_terminal(pod)}
        used = Counter()
        for pod in pods.values():
            used[pod.spec.node_name] += existing_requests(pod).requests["cpu"] * bool(pod.spec.node_name)
        outcomes = simulations[0].workloads()
        is_short = any(each.available < each.desired for each in outcomes)
        other_failure = any(end.messages(kind) for kind in ("BlockedDrain", "LostPod", "StuckRollout"))
        holds = {
            "no node is overcommitted": max(used.values(), default=0) <= CPUS * 1000,
            "each row shows the pod's node": all(
                row["node"] == (pods[name].spec.node_name or None if name in pods else None)
                for name, row in end.rows.items()
            ),
            "each pending pod has a row": all(name in end.rows for name, pod in pods.items() if not pod.spec.node_name),
            "missing replicas fail the check": end.fails or not is_short,
            "a failed check has a cause": is_short or other_failure or not end.fails,
            "no surplus is left": bool(end.messages("StuckRollout")) or all(w.available <= w.desired for w in outcomes),
            "it settles": not end.messages("Unsettled"),
        }
        return [name for name, ok in holds.items() if not ok]

    return check


@pytest.mark.parametrize("seed", SEEDS)
def test_the_end_state_is_consistent(violations, seed):
    assert violations(seed) == []


def test_the_properties_fail_if_victims_are_not_recreated(violations, monkeypatch):
    monkeypatch.setattr(Replacements, "step", lambda _self: False)
    assert any("missing replicas fail the check" in violations(seed) for seed in range(40))
