"""Finding a custom resource and its pods."""

import asyncio

import pytest

from scheduler.cli.main import main
from scheduler.client.transport.session import Session
from scheduler.remote.custom_workloads import UnknownTypeError, find_resource
from scheduler.remote.leader import ReachError
from scheduler.remote.workloads import choose_custom_pod
from tests.app.live import write_kubeconfig
from tests.fakes.apiserver import FakeApiServer, reply, status
from tests.fakes.discovery import entry, serve_discovery

FLEET = ("a.io/v1", "Fleet", "f")
FLEET_PATH = "/apis/a.io/v1/namespaces/ml/fleets/f"
SETS = "/apis/apps/v1/namespaces/ml/statefulsets"


def item(name, owner=None, node="", **meta):
    owners = [dict(zip(("apiVersion", "kind", "uid"), owner, strict=True))] if owner else []
    return {"metadata": {"name": name, "uid": name, "ownerReferences": owners, **meta}, "spec": {"nodeName": node}}


def in_set(name):
    return "apps/v1", "StatefulSet", name


def put_pods(server, *pods):
    server.on("GET", "/api/v1/namespaces/ml/pods", reply({"items": pods}))


@pytest.fixture
async def server():
    async with FakeApiServer() as fake:
        resources = {
            "apps/v1": [entry("StatefulSet")],
            "a.io/v1": [entry("Fleet", "fl"), entry("Rollout"), entry("Region", namespaced=False)],
            "a.io/v1beta1": [entry("Fleet", "fl")],
            "b.io/v1": [entry("Rollout")],
        }
        serve_discovery(fake, resources)
        fake.on("GET", FLEET_PATH, reply({**item("f"), "spec": {"nodeName": 7}, "status": "any shape"}))
        sets = [item("leaders", FLEET), item("workers", ("v1", "Pod", "leader")), item("foreign")]
        fake.on("GET", SETS, reply({"items": sets}))
        yield fake


async def resource(server, text):
    async with Session(server.connection, qps=0) as session:
        return await find_resource(session, text)


async def chosen(server):
    async with Session(server.connection, qps=0) as session:
        return await choose_custom_pod(session, await find_resource(session, "fleet"), "ml", "f")


@pytest.mark.parametrize(
    ("text", "version"),
    [("fl", "v1"), ("Fleet", "v1"), ("fleets.a.io", "v1"), ("fleets.v1beta1.a.io", "v1beta1")],
)
async def test_kubectls_spellings_name_a_type(server, text, version):
    assert (await resource(server, text)).path() == f"/apis/a.io/{version}/fleets"


@pytest.mark.parametrize("text", ["svc", "region", "fleet.b.io", "fleet.v9.a.io"])
async def test_unserved_and_cluster_wide_types_are_unknown(server, text):
    with pytest.raises(UnknownTypeError, match=r"no such workload type$"):
        await resource(server, text)


async def test_a_name_in_two_groups_needs_its_group(server):
    with pytest.raises(UnknownTypeError, match=r"write rollouts\.a\.io or rollouts\.b\.io"):
        await resource(server, "rollout")
    assert (await resource(server, "rollout.b.io")).group == "b.io"


async def test_an_unavailable_group_is_named_if_the_type_is_not_found(server):
    server.on("GET", "/apis/b.io/v1", status(503, "ServiceUnavailable", "down"))
    with pytest.raises(UnknownTypeError, match=r"b\.io/v1 cannot be read: down"):
        await resource(server, "box")


async def test_the_command_rejects_an_unknown_type(server, tmp_path, capsys):
    kubeconfig = write_kubeconfig(tmp_path / "kubeconfig", server)
    assert await asyncio.to_thread(main, ["explain", "svc/a", "--kubeconfig", kubeconfig]) == 2
    assert "cannot explain type 'svc'" in capsys.readouterr().err


async def test_pods_are_found_through_any_chain_of_owners(server):
    put_pods(
        server,
        item("direct", FLEET, "n"),
        item("leader", in_set("leaders"), "n"),
        item("worker", in_set("workers")),
        item("leaving", in_set("workers"), deletionTimestamp="2026"),
        item("other", in_set("foreign"), creationTimestamp="2030"),
        item("static", ("v1", "Node", "n")),
        item("bare"),
    )
    assert await chosen(server) == ("worker", "Fleet ml/f: 2 placed, 1 pending")
    assert len(server.seen("GET", SETS)) == 1


async def test_a_cycle_of_owners_ends(server):
    put_pods(server, item("a", ("v1", "Pod", "b")), item("b", ("v1", "Pod", "a")), item("c", FLEET))
    assert await chosen(server) == ("c", "Fleet ml/f: 0 placed, 1 pending")


@pytest.mark.parametrize("path", [SETS, "/apis/apps/v1"])
async def test_an_owner_kind_that_cannot_be_listed_is_named(server, path):
    put_pods(server, item("direct", FLEET, "n"), item("leader", in_set("leaders")))
    server.on("GET", path, status(403, "Forbidden", "no"))
    assert (await chosen(server))[1].endswith("cannot list StatefulSet.apps, so the pods of those are not counted")


async def test_without_pods_the_last_true_condition_is_quoted(server):
    conditions = [{"type": "Suspended", "status": "True", "message": "by Kueue"}, {"type": "Failed"}, "odd"]
    server.on("GET", FLEET_PATH, reply({**item("f"), "status": {"conditions": conditions}}))
    put_pods(server)
    with pytest.raises(ReachError, match="no pending or running pods; its controller reports Suspended: by Kueue"):
        await chosen(server)
