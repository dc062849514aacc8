"""Positive and negative controls for `berth shadow`: the real kube-scheduler, and a binder that picks at random.

`python -m e2e.shadow_controls` prints the figures of docs/shadow.md.
"""

from __future__ import annotations

import argparse
import json
import os
import random
import subprocess
import sys
from contextlib import contextmanager, nullcontext
from typing import TYPE_CHECKING, Any

from e2e import berth
from e2e.barriers import wait_for_nodes
from e2e.controlplane import ControlPlane, Options, wait_until

if TYPE_CHECKING:
    from collections.abc import Iterator
    from pathlib import Path

SCHEDULER = "default-scheduler"
NODES, PODS = 12, 100
_PODS_PATH = "/api/v1/namespaces/default/pods"


@contextmanager
def shadow(kubeconfig: Path, *flags: str) -> Iterator[subprocess.Popen[str]]:
    """Start `berth shadow` and yield the process once it has read the cluster."""
    command = [sys.executable, "-m", "scheduler", "shadow", f"--kubeconfig={kubeconfig}", *flags]
    env = {**os.environ, "PYTHONPATH": str(berth.ROOT)}
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=env) as process:
        assert process.stderr is not None
        try:
            log = ""
            while f"Observing {SCHEDULER}" not in log:
                line = process.stderr.readline()
                assert line, f"berth shadow exited with {process.wait()}:\n{log}"
                log += line
            yield process
        finally:
            process.kill()


@contextmanager
def kube_scheduler(cluster: ControlPlane, node: str) -> Iterator[None]:
    """Run kube-scheduler without a rate limit; yield once it schedules, so that it sees new pods in their order."""
    connection = {"kubeconfig": str(cluster.kubeconfig("system:kube-scheduler")), "qps": 5000, "burst": 5000}
    cluster.start_kube_scheduler({"clientConnection": connection})
    try:
        wait_for_nodes(cluster, node, SCHEDULER)
        yield
    finally:
        cluster.stop_component("kube-scheduler")


def run_control(
    cluster: ControlPlane, *flags: str, at_random: bool, burst: bool, seed: int = 1
) -> tuple[int, dict[str, Any]]:
    """Place pods of mixed sizes on an empty cluster while `berth shadow` observes; return its exit code and report."""
    choices = random.Random(seed)
    nodes = cluster.add_nodes(NODES, cpu="16", memory="64Gi")
    pods = [_pod(f"pod-{number}", choices) for number in range(PODS)]
    with (
        nullcontext() if at_random else kube_scheduler(cluster, nodes[0]),
        shadow(cluster.kubeconfig(), f"--decisions={PODS}", "--output=json", *flags) as process,
    ):
        for batch in [pods] if burst else [[pod] for pod in pods]:
            cluster.api.create_all(batch)
            if at_random:
                cluster.api.create_all([_binding(pod, choices.choice(nodes)) for pod in batch])
            wait_until("no pending pod", lambda: not cluster.api.list(_PODS_PATH, fieldSelector="spec.nodeName="))
        output, errors = process.communicate(timeout=90)
    assert output, errors
    return process.returncode, json.loads(output)


def _pod(name: str, choices: random.Random) -> dict[str, Any]:
    pod = berth.pod(name, "default", scheduler=SCHEDULER, cpu=choices.choice(["100m", "250m", "500m", "1", "2"]))
    pod["spec"]["containers"][0]["resources"]["requests"]["memory"] = choices.choice(["256Mi", "1Gi", "2Gi", "6Gi"])
    return pod


def _binding(pod: dict[str, Any], node: str) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": "Binding", "metadata": pod["metadata"], "target": {"name": node}}


def main() -> None:
    """Run every control with three seeds and print the outcomes."""
    parser = argparse.ArgumentParser(prog="python -m e2e.shadow_controls", description=__doc__)
    parser.add_argument("--release", help="an older control plane and kube-scheduler, for example 1.34")
    release = parser.parse_args().release
    programs = {name: f"{name}-{release}" for name in ("kube-apiserver", "kube-scheduler") if release}
    with ControlPlane(Options(programs=programs)) as cluster:
        for at_random in (False, True):
            for burst in (False, True):
                for seed in (1, 2, 3):
                    _, report = run_control(cluster, at_random=at_random, burst=burst, seed=seed)
                    cluster.clear()
                    binder = "random binder" if at_random else f"kube-scheduler {report['clusterVersion']}"
                    print(f"{binder}, {'burst' if burst else 'one at a time'}, seed {seed}: {report['outcomes']}")
        print(report.get("versionWarning", "No version skew."))


if __name__ == "__main__":
    main()
