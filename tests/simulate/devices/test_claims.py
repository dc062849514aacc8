"""Claims are created from templates, allocated, and released with their pods."""

from __future__ import annotations

from pathlib import Path

import pytest

from scheduler import sdk
from scheduler.cli.main import main
from tests.simulate.devices import gpus
from tests.simulate.devices.gpus import BASE, Result, allocated, claim, gpu_node, pod, running, workload, write

DEVICES = "gpu.deviceclass.resource.k8s.io/devices"


def test_each_replica_gets_its_own_device() -> None:
    result = Result([*BASE, *gpu_node("a"), *gpu_node("b"), workload("w", replicas=3)], "--self-check")
    assert sorted(map(str, result.nodes.values())) == ["None", "a", "b"]
    assert (result.status, result.findings) == (0, [])


def test_a_selector_on_capacity_decides_and_no_device_is_given_twice() -> None:
    large = gpus.selector('device.capacity["gpu.example.com"].memory.compareTo(quantity("64Gi")) > 0')
    objects = [
        *gpu_node("a", capacity={"memory": {"value": "32Gi"}}),
        *gpu_node("b", capacity={"memory": {"value": "96Gi"}}),
        *(claim("large", selectors=large), claim("any"), claim("last")),
        *(pod(name, named=name) for name in ("large", "any", "last")),
    ]
    decisions = sdk.simulate([*BASE, *objects])
    assert [decisions[f"default/{name}"].node for name in ("large", "any", "last")] == ["b", "a", None]
    assert "2 cannot allocate all claims" in decisions["default/last"].message


@pytest.mark.parametrize(("flags", "node"), [("--drain a", "b"), ("--without-node a", "b"), ("--reschedule", None)])
def test_a_displaced_pod_gets_a_new_claim(flags: str, node: str | None) -> None:
    other = gpu_node("b") if node else []
    member, held = running("p", "a")
    member["metadata"]["ownerReferences"] = [{"kind": "ReplicaSet", "name": "web", "controller": True}]
    assert Result([*BASE, *gpu_node("a"), *other, member, held], flags).nodes == {"p": node or "a"}


@pytest.mark.parametrize(("moved", "node"), [("default/x", None), ("default/*", "b")])
def test_a_shared_claim_stays_on_its_node_until_its_last_pod_leaves(moved: str, node: str | None) -> None:
    users = [pod(name, named="shared", nodeName="a") for name in "xy"]
    objects = [*BASE, *gpu_node("a"), *gpu_node("b"), allocated("shared", "a", "x"), *users]
    assert Result(objects, f"--cordon a --reschedule {moved}").nodes["x"] == node


def test_applying_a_claim_again_keeps_its_allocation() -> None:
    objects = [*BASE, *gpu_node("a"), allocated("held", "a"), pod("p")]
    result = Result(objects, f"-f {write('same.json', claim('held', count=1))}")
    assert (result.nodes, result.findings) == ({"p": None}, [])
    (finding,) = Result(objects, f"-f {write('more.json', claim('held', count=2))}").findings
    assert finding.startswith("NotCreated ResourceClaim default/held: its spec is immutable")


def rollout(surge: int, *more: gpus.Manifest) -> Result:
    stored, generated = running("w-1", "a")
    stored["spec"]["containers"][0]["image"] = "app:0"
    new = workload("w", replicas=1, strategy={"rollingUpdate": {"maxSurge": surge, "maxUnavailable": 1 - surge}})
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "w-5d", "uid": "r", "controller": True}
    stored["metadata"] |= {"ownerReferences": [owner], "labels": {"app": "w", "pod-template-hash": "5d"}}
    return Result([*BASE, *gpu_node("a"), stored, generated, new, *more])


@pytest.mark.parametrize("more", [[], [gpus.quota({DEVICES: "1"})]])
def test_a_rollout_reuses_the_device_and_quota_of_an_old_pod(more: list[gpus.Manifest]) -> None:
    result = rollout(0, *more)
    assert list(result.nodes.values()) == ["a"]
    assert ["the rollout completes" in finding for finding in result.findings] == [True]


def test_a_rollout_that_surges_stops_without_a_spare_device_or_quota() -> None:
    assert "cannot allocate all claims" in rollout(1).findings[0]
    assert "gets no claim from one: exceeded quota" in rollout(1, gpus.quota({DEVICES: "1"})).findings[0]


def test_extended_resources_use_up_devices() -> None:
    objects = [gpus.device_class(extendedResourceName="example.com/gpu"), *gpu_node("a")]
    result = Result([*objects, gpus.extended_pod("p"), gpus.extended_pod("q")])
    assert (result.nodes, result.findings) == ({"p": "a", "q": None}, [])


@pytest.mark.parametrize(("gpus_on_node", "placed"), [(2, ["a", "a"]), (1, [None, None])])
def test_a_volcano_job_gets_devices_for_all_its_pods_or_none(gpus_on_node: int, placed: list[str | None]) -> None:
    tasks = [{"name": "t", "replicas": 2, "template": {"spec": gpus.pod_spec()}}]
    job = gpus.manifest("Job", "j", {"schedulerName": "volcano", "tasks": tasks}, "batch.volcano.sh/v1alpha1")
    Path("conf").write_text("actions: enqueue, allocate\ntiers: [{plugins: [{name: gang}, {name: predicates}]}]")
    assert list(Result([*BASE, *gpu_node("a", gpus_on_node), job], "--volcano-conf conf").nodes.values()) == placed


def test_the_demo_creates_claims(capsys: pytest.CaptureFixture[str]) -> None:
    pods = pod("p", schedulerName="berth"), pod("lost", template="none", schedulerName="berth"), pod("foreign")
    assert main(["demo", write("in.json", *BASE, *gpu_node("a"), *pods)]) == 0
    out, err = capsys.readouterr()
    assert any({"default/p", "a"} <= set(line.split()) for line in out.splitlines())
    assert "ResourceClaimTemplate default/none" in err
    assert "schedulerName default-scheduler: the demo schedules only pods with schedulerName berth" in err
