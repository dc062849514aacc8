"""Runs the printed commands of plans on a real control plane, with its controllers and both schedulers."""

from __future__ import annotations

import json
import shlex
import subprocess
import sys
from typing import TYPE_CHECKING, Any

import pytest

from e2e import devices
from e2e.berth import Berth, configuration, grant
from e2e.controlplane import ControlPlane, HollowKubelet, Options, wait_until

if TYPE_CHECKING:
    from collections.abc import Iterator

pytestmark = pytest.mark.timeout(300)

_PODS = "/api/v1/namespaces/plans/pods"
_CONTROLLERS = (
    "deployment-controller",
    "replicaset-controller",
    "disruption-controller",
    *devices.CONTROL_PLANE["controllers"],
)
_OPTIONS = Options(kube_controller_manager=True, controllers=_CONTROLLERS, kube_scheduler=True, start_timeout=180)


def template(name: str, cpu: int, scheduler: str) -> dict[str, Any]:
    container = {"name": "c", "image": "pause", "resources": {"requests": {"cpu": cpu}}}
    return {"metadata": {"labels": {"app": name}}, "spec": {"schedulerName": scheduler, "containers": [container]}}


def ready_on(cluster: ControlPlane) -> list[str]:
    """Return the node of each running pod."""
    pods = (pod for pod in cluster.api.list(_PODS) if "deletionTimestamp" not in pod["metadata"])
    return [pod["spec"]["nodeName"] for pod in pods if pod["status"]["phase"] == "Running"]


@pytest.fixture(scope="module")
def cluster() -> Iterator[ControlPlane]:
    """Four nodes of 8 CPUs, each with one pod of 3 CPUs."""
    with ControlPlane(_OPTIONS) as cluster, HollowKubelet(cluster.api):
        grant(cluster)
        cluster.add_nodes(4, cpu="8", zones=0)  # Spreading over zones can put two pods on one node.
        cluster.create_namespace("plans")
        with Berth(cluster):
            for count, (name, scheduler) in enumerate((("web", "default-scheduler"), ("api", "berth")), 1):
                selector, meta = {"matchLabels": {"app": name}}, {"name": name, "namespace": "plans"}
                spec = {"replicas": 2, "selector": selector, "template": template(name, 3, scheduler)}
                cluster.api.create({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": meta, "spec": spec})
                spec = {"minAvailable": 1, "selector": selector}
                cluster.api.create(
                    {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": meta, "spec": spec}
                )
                wait_until("the pods to run", lambda count=count: len(ready_on(cluster)) == 2 * count)
            assert len(set(ready_on(cluster))) == 4
            yield cluster


def berth(*arguments: str) -> str:
    return subprocess.run(
        [sys.executable, "-m", "scheduler", *arguments], check=True, capture_output=True
    ).stdout.decode()


def perform(cluster: ControlPlane, lines: list[str]) -> None:
    for line in lines:
        cluster.kubectl(*shlex.split(line)[1:])


def test_plans_hold_on_a_real_control_plane(cluster: ControlPlane) -> None:
    config = cluster.directory / "plans.json"
    config.write_text(json.dumps(configuration()))
    flags = (f"--kubeconfig={cluster.kubeconfig()}", f"--config={config}")
    big = template("big", 7, "berth") | {"metadata": {"name": "big", "namespace": "plans"}}
    cluster.api.create({"apiVersion": "v1", "kind": "Pod", **big})
    wait_until("an attempt", lambda: cluster.api.get(f"{_PODS}/big")["status"].get("conditions"))
    offered = berth("explain", "pod", "big", "-n", "plans", *flags).splitlines()[-1]
    plan = json.loads(berth(*shlex.split(offered)[1:], "-o", "json"))
    assert (plan["moves"], plan["provenMinimum"]) == (1, True)

    # The control: without its eviction, the plan places nothing.
    perform(cluster, [line for line in plan["commands"] if " drain " not in line])
    assert "nodeName" not in cluster.api.get(f"{_PODS}/big")["spec"]
    perform(cluster, plan["commands"])
    wait_until("all pods to run", lambda: len(ready_on(cluster)) == 5)
    cluster.api.delete(f"{_PODS}/big", grace=0)

    plan = json.loads(berth("simulate", "--from-cluster", *flags, "--consolidate", "-o", "json"))
    promised = {step["node"] for step in plan["steps"]}
    assert promised & set(ready_on(cluster))
    perform(cluster, plan["commands"])
    running = ready_on(cluster)
    assert (len(running), len(set(running))) == (4, 2)
    assert not promised & set(running)
    perform(cluster, plan["undo"])
    assert not any(node["spec"].get("unschedulable") for node in cluster.api.list("/api/v1/nodes"))


def test_plans_move_shared_devices() -> None:
    """Three nodes have one GPU each, of which a replica has 40%."""
    driver = "gpu.example.com"
    with ControlPlane(_OPTIONS) as cluster, HollowKubelet(cluster.api):
        grant(cluster)
        cluster.create_namespace("plans")
        cluster.api.create(devices.device_class(driver))
        gpu = {"allowMultipleAllocations": True, "capacity": {"percent": {"value": "100"}}}
        for node in cluster.add_nodes(3, zones=0):
            cluster.api.create(devices.pool(driver, node, 1, node=node, **gpu))
        small, big = template("small", 1, "berth"), template("big", 1, "berth")
        for name, pod, percent in (("small", small, "40"), ("big", big, "100")):
            request = devices.request(driver, capacity={"requests": {"percent": percent}})
            cluster.api.create(devices.template(name, "plans", request))
            pod["spec"] |= devices.from_template(name)
        config = cluster.directory / "plans.json"
        config.write_text(json.dumps(configuration()))
        simulate = (
            "simulate",
            "--from-cluster",
            f"--kubeconfig={cluster.kubeconfig()}",
            f"--config={config}",
            "-ojson",
        )

        with Berth(cluster):
            spec = {"selector": {"matchLabels": {"app": "small"}}, "template": small}
            meta = {"name": "small", "namespace": "plans"}
            cluster.api.create(
                {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": meta, "spec": {**spec, "replicas": 3}}
            )
            wait_until("the replicas to run", lambda: len(ready_on(cluster)) == 3)
            assert len(set(ready_on(cluster))) == 3
            cluster.api.create({"apiVersion": "v1", "kind": "Pod", **big, "metadata": meta | {"name": "big"}})
            wait_until("an attempt", lambda: "cannot allocate" in str(cluster.api.get(f"{_PODS}/big")["status"]))

            # By CPU, two nodes could be emptied.
            assert len(json.loads(berth(*simulate, "--consolidate"))["steps"]) == 1
            plan = json.loads(berth(*simulate, "--make-room=pod/plans/big"))
            assert (plan["moves"], plan["provenMinimum"]) == (1, True)
            perform(cluster, plan["commands"])
            wait_until("all pods to run", lambda: len(ready_on(cluster)) == 4)
            assert cluster.api.get(f"{_PODS}/big")["spec"]["nodeName"] == plan["steps"][0]["node"]
