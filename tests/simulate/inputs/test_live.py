"""Listing the objects of a live cluster."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import pytest

from scheduler.client import kinds
from scheduler.simulate.inputs.live import read_all, read_cluster
from scheduler.simulate.inputs.manifests import ManifestError
from tests.app.live import write_kubeconfig
from tests.fakes.apiserver import FakeApiServer, reply, status

if TYPE_CHECKING:
    from collections.abc import AsyncIterator
    from pathlib import Path

READ = (
    kinds.NODES,
    kinds.NAMESPACES,
    kinds.PRIORITY_CLASSES,
    kinds.SERVICES,
    kinds.REPLICATION_CONTROLLERS,
    kinds.REPLICA_SETS,
    kinds.STATEFUL_SETS,
    kinds.POD_DISRUPTION_BUDGETS,
    kinds.STORAGE_CLASSES,
    kinds.CSI_DRIVERS,
    kinds.CSI_NODES,
    kinds.CSI_STORAGE_CAPACITIES,
    kinds.VOLUME_ATTACHMENTS,
    kinds.PERSISTENT_VOLUMES,
    kinds.PERSISTENT_VOLUME_CLAIMS,
    kinds.DEVICE_CLASSES,
    kinds.RESOURCE_SLICES,
    kinds.DEVICE_TAINT_RULES,
    kinds.RESOURCE_CLAIM_TEMPLATES,
    kinds.RESOURCE_CLAIMS,
    kinds.PODS,
)


@pytest.fixture
async def server() -> AsyncIterator[FakeApiServer]:
    """Yield a fake API server with an empty list for every resource."""
    async with FakeApiServer() as fake:
        for resource in READ:
            fake.on("GET", resource.path(), reply(page()))
        yield fake


def page(*names: str, following: str = "") -> dict[str, Any]:
    """Return one page of a list."""
    return {"metadata": {"continue": following}, "items": [{"metadata": {"name": name}} for name in names]}


async def names(server: FakeApiServer) -> list[str]:
    objects: list[Any] = (await read_all(server.connection)).objects
    return [f"{type(item).__name__} {item.metadata.name}" for item in objects]


async def test_reads_all_kinds_that_scheduling_uses(server: FakeApiServer) -> None:
    for resource in READ:
        server.on("GET", resource.path(), reply(page("x")))
    assert await names(server) == [f"{resource.kind} x" for resource in READ]


async def test_nothing_is_written(server: FakeApiServer) -> None:
    await names(server)
    assert {seen.method for seen in server.requests} == {"GET"}


async def test_paginates_long_lists(server: FakeApiServer) -> None:
    server.on("GET", kinds.NODES.path(), reply(page("a", following="t 1")), reply(page("b")))
    assert await names(server) == ["Node a", "Node b"]
    queries = [seen.query for seen in server.seen("GET", kinds.NODES.path())]
    assert queries == [{"limit": "500"}, {"limit": "500", "continue": "t 1"}]


async def test_relists_after_the_continue_token_expires(server: FakeApiServer) -> None:
    pages = (reply(page("a", following="t")), status(410, "Expired", "too old"), reply(page("a", "b")))
    server.on("GET", kinds.NODES.path(), *pages)
    assert await names(server) == ["Node a", "Node b"]
    assert server.seen("GET", kinds.NODES.path())[-1].query == {"limit": "0"}


async def test_does_not_request_finished_pods(server: FakeApiServer) -> None:
    await names(server)
    (seen,) = server.seen("GET", kinds.PODS.path())
    assert seen.query["fieldSelector"] == "status.phase!=Succeeded,status.phase!=Failed"


async def test_a_server_may_lack_optional_kinds(server: FakeApiServer) -> None:
    server.on("GET", kinds.DEVICE_CLASSES.path(), status(404, "NotFound", "the server could not find it"))
    assert await names(server) == []


async def test_unserved_device_kinds_are_named_only_if_a_pod_has_claims(server: FakeApiServer) -> None:
    server.on("GET", kinds.RESOURCE_CLAIMS.path(), status(404, "NotFound", "the server could not find it"))
    assert (await read_all(server.connection)).notes == []
    pod = {"metadata": {"name": "p"}, "spec": {"resourceClaims": [{"name": "gpu", "resourceClaimName": "c"}]}}
    server.on("GET", kinds.PODS.path(), reply({"items": [pod]}))
    (note,) = (await read_all(server.connection)).notes
    assert note.startswith("The cluster does not serve resourceclaims in resource.k8s.io/v1")


async def test_device_kinds_are_read_in_the_newest_served_version(server: FakeApiServer) -> None:
    for resource in (kinds.DEVICE_CLASSES, kinds.RESOURCE_SLICES, kinds.DEVICE_TAINT_RULES):
        server.on("GET", resource.path(), status(404, "NotFound", "the server could not find it"))
    server.on("GET", "/apis/resource.k8s.io/v1beta2/deviceclasses", reply(page("gpu")))
    devices = [{"name": "gpu-0", "basic": {"attributes": {"model": {"string": "a100"}}}}]
    slices = [{"metadata": {"name": "s"}, "spec": {"devices": devices}}]
    server.on("GET", "/apis/resource.k8s.io/v1beta1/resourceslices", reply({"items": slices}))
    selectors = {"by-pool": {"pool": "a"}, "by-class": {"deviceClassName": "gpu"}}
    rules = [{"metadata": {"name": name}, "spec": {"deviceSelector": each}} for name, each in selectors.items()]
    server.on("GET", "/apis/resource.k8s.io/v1alpha3/devicetaintrules", reply({"items": rules}))
    live = await read_all(server.connection)
    objects: list[Any] = live.objects
    assert [item.metadata.name for item in objects] == ["gpu", "s", "by-pool"]
    assert objects[1].spec.devices[0].attributes["model"].string == "a100"
    assert live.unserved == ["devicetaintrules"]


async def test_a_forbidden_error_names_the_cluster(server: FakeApiServer) -> None:
    server.on("GET", kinds.PODS.path(), status(403, "Forbidden", "pods is forbidden"))
    with pytest.raises(ManifestError) as caught:
        await names(server)
    assert server.url in str(caught.value)
    assert "pods is forbidden" in str(caught.value)


async def test_an_undecodable_object_is_an_error(server: FakeApiServer) -> None:
    broken = {"metadata": {}, "items": [{"metadata": {"name": "p"}, "spec": {"priority": "high"}}]}
    server.on("GET", kinds.PODS.path(), reply(broken))
    with pytest.raises(ManifestError, match=r"spec\.priority"):
        await names(server)


async def test_connects_to_the_kubeconfigs_cluster(server: FakeApiServer, tmp_path: Path) -> None:
    server.on("GET", kinds.NODES.path(), reply(page("a")))
    objects: list[Any] = (await read_cluster(write_kubeconfig(tmp_path / "kubeconfig", server), "")).objects
    assert [item.metadata.name for item in objects] == ["a"]


async def test_a_missing_kubeconfig_is_an_error(tmp_path: Path) -> None:
    with pytest.raises(ManifestError, match="nowhere"):
        await read_cluster(str(tmp_path / "nowhere"), "")


class TestPermissions:
    """A user with limited permissions gets the kinds that they may list."""

    async def test_skips_forbidden_kinds_with_a_note(self, server: FakeApiServer) -> None:
        refusal = status(403, "Forbidden", "forbidden")
        for resource in READ:
            server.on("GET", resource.path(), refusal)
        server.on("GET", kinds.NODES.path(), reply(page("n")))
        server.on("GET", kinds.PODS.path(), reply(page("p")))
        live = await read_all(server.connection)
        assert [type(item).__name__ for item in live.objects] == ["Node", "Pod"]
        assert set(live.left_out) == {resource.plural for resource in READ} - {"nodes", "pods"}
        assert (
            "Skipped because you have no permission to list poddisruptionbudgets in all namespaces: "
            "preemption ignores disruption budgets." in live.notes
        )

    async def test_forbidden_nodes_or_pods_name_the_missing_permissions(self, server: FakeApiServer) -> None:
        for resource in (kinds.NODES, kinds.PODS):
            server.on("GET", resource.path(), status(403, "Forbidden", f'User "eve" cannot list {resource.plural}'))
        with pytest.raises(ManifestError) as caught:
            await read_all(server.connection)
        nodes, pods = str(caught.value).splitlines()
        assert "you have no permission to list nodes in all namespaces" in nodes
        assert 'apiGroups: [""], resources: ["pods"], verbs: ["list"]' in pods
        assert 'User "eve" cannot list pods' in pods

    async def test_other_api_errors_are_raised(self, server: FakeApiServer) -> None:
        server.on("GET", kinds.SERVICES.path(), status(404, "NotFound", "no such thing"))
        with pytest.raises(ManifestError, match="services: no such thing"):
            await read_all(server.connection)


async def test_reports_progress(server: FakeApiServer) -> None:
    first = page("a", "b", following="t")
    first["metadata"]["remainingItemCount"] = 1
    server.on("GET", kinds.NODES.path(), reply(first), reply(page("c")))
    told: list[tuple[str, int, int | None]] = []
    await read_all(server.connection, lambda *step: told.append(step))
    assert told[:2] == [("reading nodes", 2, 3), ("reading nodes", 3, None)]
