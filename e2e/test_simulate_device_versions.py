"""The conversion of older resource.k8s.io versions, against the real API server's."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING

import pytest

from e2e.controlplane import ControlPlane, Options
from e2e.test_explain import run
from scheduler.simulate.inputs.decoding import decode_document
from scheduler.simulate.inputs.device_versions import to_v1, type_of
from tests.simulate.devices import gpus
from tests.simulate.inputs.beta_devices import objects

if TYPE_CHECKING:
    from collections.abc import Iterator

V1 = "resource.k8s.io/v1"
BETA1 = f"{V1}beta1"


@pytest.fixture(scope="module")
def all_versions() -> Iterator[ControlPlane]:
    served = {f"{V1}{version}": "true" for version in ("beta1", "beta2", "alpha3")}
    with ControlPlane(Options(runtime_config=served)) as cluster:
        labels = {"resource.kubernetes.io/admin-access": "true"}
        cluster.api.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "admin", "labels": labels}})
        yield cluster


def stored(cluster: ControlPlane, value: gpus.Manifest) -> tuple[gpus.Manifest, gpus.Manifest]:
    """Create an object, and return it in its own version and in v1."""
    created = cluster.api.create(value)
    if "status" in value:
        created = cluster.api.replace(created | {"status": value["status"]}, subresource="status")
    return created, cluster.api.get(cluster.api.path(value | {"apiVersion": V1}))


def content(value: gpus.Manifest) -> gpus.Manifest:
    return {key: each for key, each in value.items() if key != "metadata"}


def as_read(value: gpus.Manifest) -> object:
    return decode_document("", value | {"metadata": {"name": "x"}}, type_of(value), own=False)


@pytest.mark.parametrize("version", ["v1beta1", "v1beta2"])
def test_berth_converts_as_the_api_server_does(all_versions: ControlPlane, version: str) -> None:
    for value in objects(version, version, "admin"):
        older, in_v1 = stored(all_versions, value)
        assert older["apiVersion"] != V1
        assert content(to_v1(older)) == content(in_v1)
        assert as_read(value) == as_read(in_v1)


def test_changing_only_the_version_is_found_to_differ(all_versions: ControlPlane) -> None:
    """The negative control."""
    pairs = [stored(all_versions, value) for value in objects("v1beta1", "control", "admin")]
    differing = [older["kind"] for older, in_v1 in pairs if content(older | {"apiVersion": V1}) != content(in_v1)]
    assert differing == ["ResourceSlice", "ResourceClaim", "ResourceClaimTemplate"]


@pytest.mark.long
def test_the_devices_of_a_cluster_without_v1_are_read() -> None:
    options = Options(
        kubernetes="1.33", runtime_config={BETA1: "true"}, feature_gates={"DynamicResourceAllocation": True}
    )
    request = {"name": "gpu", "deviceClassName": "gpu"}
    request["selectors"] = gpus.selector('device.attributes[device.driver].model == "b"')
    with ControlPlane(options) as cluster:
        namespace = cluster.create_namespace("team")
        for name in "ab":
            node, slice_ = gpus.gpu_node(name, basic={"attributes": {"model": {"string": name}}})
            cluster.api.create_all([node, slice_ | {"apiVersion": BETA1}])
        cluster.api.create(gpus.device_class() | {"apiVersion": BETA1})
        claim = gpus.manifest("ResourceClaim", "c", {"devices": {"requests": [request]}}, BETA1, namespace=namespace)
        cluster.api.create(claim)
        cluster.api.create(gpus.manifest("Pod", "p", gpus.pod_spec(named="c"), "v1", namespace=namespace))
        served = {group["name"]: group["versions"] for group in cluster.api.get("/apis")["groups"]}
        assert [each["version"] for each in served["resource.k8s.io"]] == ["v1beta1"]
        told = run(cluster.kubeconfig("admin"), "simulate", "--from-cluster", "-o", "json")
    assert told.returncode == 0, told.stderr
    assert [(each["pod"], each["node"]) for each in json.loads(told.stdout)["decisions"]] == [("team/p", "b")]
