"""Listing a live cluster's objects of described kinds."""

from __future__ import annotations

import asyncio
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

from scheduler.simulate.inputs.live_described import add_described, read_described
from scheduler.simulate.inputs.manifests import Manifests, add_document
from scheduler.simulate.kinds.catalog import Catalog, built_in
from scheduler.simulate.workloads import is_workload
from tests.app.live import write_kubeconfig
from tests.fakes.apiserver import FakeApiServer, reply, status
from tests.fakes.discovery import entry, serve_discovery
from tests.simulate.kinds.samples import description, sample, stored, trainer

if TYPE_CHECKING:
    from collections.abc import AsyncIterator

RAY_CLUSTERS = "/apis/ray.io/v1/rayclusters"


@pytest.fixture
async def server() -> AsyncIterator[FakeApiServer]:
    async with FakeApiServer() as fake:
        served = {
            "ray.io/v1alpha1": [entry("RayCluster")],
            "ray.io/v1": [entry("RayCluster")],
            "kubeflow.org/v1": [entry("MPIJob")],
            "example.com/v1": [entry("Trainer", plural="trainerz")],
        }
        serve_discovery(fake, served)
        fake.on("GET", RAY_CLUSTERS, reply({"items": [stored(sample("RayCluster"))]}))
        fake.on("GET", "/api/v1/pods", reply({"items": []}))
        yield fake


async def read_with(server: FakeApiServer, directory: Path, *documents: dict[str, Any]) -> Manifests:
    found = Manifests()
    found.begin("new.yaml")
    for document in documents:
        add_document(found, "new.yaml", document)
    await asyncio.to_thread(add_described, found, write_kubeconfig(directory / "kubeconfig", server), "")
    found.declare([])
    return found


async def test_without_their_crds_one_request_is_enough(server: FakeApiServer) -> None:
    serve_discovery(server, {"apps/v1": [entry("Deployment")]})
    live = await read_described(server.connection, Catalog())
    assert (live.documents, live.notes, [seen.path for seen in server.requests]) == ([], [], ["/apis"])


async def test_a_manifest_applies_over_the_clusters_object(server: FakeApiServer, tmp_path: Path) -> None:
    manifest = sample("RayCluster")
    manifest["spec"]["workerGroupSpecs"][0]["replicas"] = 5
    found = await read_with(server, tmp_path, manifest)
    assert (found.workloads["RayCluster", "default", "x:small"].replicas, found.findings) == (5, [])
    assert found.baseline(has_change=False).workloads["RayCluster", "default", "x:small"].replicas == 2


async def test_a_kind_that_a_file_describes_is_listed(server: FakeApiServer, tmp_path: Path) -> None:
    server.on("GET", "/apis/example.com/v1/trainerz", reply({"items": [stored(trainer("pod: POD"))]}))
    found = await read_with(server, tmp_path, description("roles: [{template: spec.pod}]"))
    assert ("Trainer", "default", "x") in found.workloads


async def test_an_object_of_an_undescribed_version_is_a_finding(server: FakeApiServer, tmp_path: Path) -> None:
    server.on("GET", "/apis/kubeflow.org/v1/mpijobs", reply({"items": [stored(sample("MPIJob"))]}))
    (finding,) = (await read_with(server, tmp_path)).findings
    assert "kubeflow.org/v1 is not described" in finding.message


@pytest.mark.parametrize(
    ("path", "code", "text"),
    [
        (RAY_CLUSTERS, 403, "no permission to list rayclusters.ray.io in all namespaces"),
        (RAY_CLUSTERS, 500, "rayclusters.ray.io, which cannot be listed (broken)"),
        ("/apis/ray.io/v1", 403, "ray.io/v1, because its discovery failed (broken)"),
        ("/apis", 403, "API discovery failed (broken)"),
    ],
)
async def test_a_failed_request_is_a_finding(
    server: FakeApiServer, tmp_path: Path, path: str, code: int, text: str
) -> None:
    server.on("GET", path, status(code, "", "broken"))
    (finding,) = (await read_with(server, tmp_path)).findings
    assert (finding.kind, text in finding.message) == ("NotSimulated", True)


def test_the_documented_role_covers_every_kind() -> None:
    lines = (Path(__file__).parents[3] / "docs/simulate.md").read_text().splitlines()
    used = [one for each in built_in() for use in each.uses.values() for one in use.kinds]
    for kind in (*built_in(), *(one for one in used if not is_workload(one.api_version, one.kind))):
        group = kind.api_version.partition("/")[0]
        assert any(f"apiGroups: [{group}]" in line and kind.plural in line for line in lines), kind.plural
