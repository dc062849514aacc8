"""The pending pods of docs/examples on the real control plane: kube-scheduler says what the files lead Berth to say."""

from __future__ import annotations

import json
import os
import shlex
import subprocess
import sys
from typing import TYPE_CHECKING, Any

import pytest

from e2e import berth
from e2e.controlplane import ControlPlane, HollowKubelet, Options, wait_until

if TYPE_CHECKING:
    from collections.abc import Iterator
    from pathlib import Path

FILES = sorted((berth.ROOT / "docs" / "examples" / "pending").glob("*.yaml"))


@pytest.fixture(scope="module")
def with_kube_scheduler() -> Iterator[ControlPlane]:
    """A control plane as `python -m e2e.controlplane up` leaves one, without a node."""
    options = Options(kube_controller_manager=True, kube_scheduler=True)
    with ControlPlane(options) as cluster, HollowKubelet(cluster.api):
        yield cluster


@pytest.fixture(params=FILES, ids=lambda file: file.stem)
def example(request: pytest.FixtureRequest, with_kube_scheduler: ControlPlane) -> Iterator[Path]:
    """A file that is applied, and gone after the test."""
    file = str(request.param)
    with_kube_scheduler.kubectl("apply", "-f", file)
    yield request.param
    with_kube_scheduler.kubectl("delete", "-f", file, "--force", "--grace-period=0")


def answer(*arguments: str, **variables: str) -> Any:
    command = [sys.executable, "-m", "scheduler", *arguments, "-o", "json"]
    env = {**os.environ, **variables, "PYTHONPATH": str(berth.ROOT)}
    done = subprocess.run(command, capture_output=True, text=True, check=False, env=env, timeout=60)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def test_berth_says_of_the_file_what_kube_scheduler_and_berth_say_of_the_cluster(
    with_kube_scheduler: ControlPlane, example: Path
) -> None:
    (simulated,) = answer("simulate", "-f", str(example))["decisions"]
    name = simulated["pod"].partition("/")[2]

    def told() -> bool:
        return simulated["message"] in [one.get("note") for one in berth.events(with_kube_scheduler, "default", name)]

    wait_until(f"kube-scheduler to say: {simulated['message']}", told)
    kubeconfig = str(with_kube_scheduler.kubeconfig())
    explained = answer("explain", "pod", name, "--from-cluster", KUBECONFIG=kubeconfig)
    for suggestion in simulated["whyNot"]["helps"]:
        assert suggestion.pop("simulated")
    for part in ("sentence", "rejected", "nearest", "spread", "affinity", "facts", "helps"):
        assert explained["evaluation"]["whyNot"].get(part) == simulated["whyNot"].get(part)


@pytest.mark.parametrize("kind", ["maxUnavailable", "recreate"])
def test_the_advice_for_a_stuck_rollout_completes_it(with_kube_scheduler: ControlPlane, kind: str) -> None:
    cluster, name = with_kube_scheduler, kind.lower()
    nodes, kubeconfig = cluster.add_nodes(2), str(cluster.kubeconfig())
    spec = {"containers": [{"name": "c", "image": "app:1", "ports": [{"containerPort": 80, "hostPort": 80}]}]}
    template = {"metadata": {"labels": {"app": name}}, "spec": spec}
    deployment = {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": name, "namespace": "default"},
        "spec": {"replicas": 2, "selector": {"matchLabels": {"app": name}}, "template": template},
    }
    completes = ("rollout", "status", f"deployment/{name}", "--timeout=60s")

    def pods(**selectors: str) -> list[str]:
        found = cluster.api.list("/api/v1/namespaces/default/pods", labelSelector=f"app={name}", **selectors)
        return [one["metadata"]["name"] for one in found]

    cluster.api.apply(deployment)
    cluster.kubectl(*completes)
    cluster.kubectl("set", "image", f"deployment/{name}", "c=app:2")
    (surge,) = wait_until("the surge pod", lambda: pods(fieldSelector="spec.nodeName="))
    live = answer("explain", "pod", surge, "--from-cluster", KUBECONFIG=kubeconfig)["evaluation"]["whyNot"]["helps"]
    assert [one["kind"] for one in live] == ["maxUnavailable", "dropHostPort", "recreate", "addNode"]
    assert live[0]["change"] == {"workload": f"Deployment default/{name}", "by": "1"}
    (decision,) = answer("simulate", "--from-cluster", KUBECONFIG=kubeconfig)["decisions"]
    (command,) = next(one["commands"] for one in decision["whyNot"]["helps"] if one["kind"] == kind)
    cluster.kubectl(*shlex.split(command)[1:])
    cluster.kubectl(*completes)
    cluster.kubectl("delete", f"deployment/{name}")
    wait_until("its pods to end", lambda: not pods())
    cluster.kubectl("delete", "node", *nodes)
