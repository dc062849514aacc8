"""`berth unreserve`, and `scheduler.remote.reservations` behind it."""

from __future__ import annotations

import asyncio
import json

import pytest

from scheduler.api.reservation import KEY
from scheduler.cli.main import main
from tests.fakes.apiserver import FakeApiServer, page, reply, status

NODES = "/api/v1/nodes"
GPU = {"key": "gpu", "effect": "NoSchedule"}


def reservation(owner):
    return {"key": KEY, "value": f"{owner}_0123abcd", "effect": "NoSchedule"}


def node(name, *taints, version=1):
    return {"metadata": {"name": name, "resourceVersion": str(version)}, "spec": {"taints": taints} if taints else {}}


@pytest.fixture
async def server():
    async with FakeApiServer() as fake:
        yield fake


@pytest.fixture
def unreserve(server, tmp_path):
    config = {
        "current-context": "test",
        "contexts": [{"name": "test", "context": {"cluster": "test"}}],
        "clusters": [{"name": "test", "cluster": {"server": server.connection.base_url}}],
    }
    (tmp_path / "config").write_text(json.dumps(config))
    return lambda *flags: asyncio.to_thread(main, ["unreserve", f"--kubeconfig={tmp_path / 'config'}", *flags])


def serve(server, *nodes):
    """List each node on a page of its own, and accept patches."""
    server.on("GET", NODES, *(reply(page(1, one, more="" if one is nodes[-1] else "next")) for one in nodes))
    for one in nodes:
        for method in ("GET", "PATCH"):
            server.on(method, f"{NODES}/{one['metadata']['name']}", reply(one))


async def test_only_the_reservations_of_the_named_schedulers_are_lifted(server, unreserve, capsys):
    owners = {"a": "pack", "b": "pack-2", "c": "spread", "d": "volcano"}
    serve(server, node("plain"), *(node(name, GPU, reservation(owner)) for name, owner in owners.items()))
    assert await unreserve("--scheduler-name", "pack", "spread", "--scheduler-name=volcano") == 0
    assert sorted(capsys.readouterr().out.splitlines()) == [f"node/{name} unreserved" for name in "acd"]
    patch = {"metadata": {"resourceVersion": "1"}, "spec": {"taints": [GPU]}}
    assert {seen.path: seen.body for seen in server.seen("PATCH")} == {f"{NODES}/{name}": patch for name in "acd"}


async def test_a_node_that_another_scheduler_has_reserved_since_the_list_is_left_alone(server, unreserve, capsys):
    server.on("GET", NODES, reply(page(1, node("a", reservation("berth")))))
    server.on("GET", f"{NODES}/a", reply(node("a", reservation("other"), version=2)))
    assert await unreserve("--scheduler-name=berth") == 0
    assert capsys.readouterr().out == "No node is reserved by berth.\n"
    assert server.seen("PATCH") == []


async def test_a_refusal_fails_the_command_but_not_the_other_nodes(server, unreserve, capsys):
    server.on("PATCH", f"{NODES}/a", status(403, "Forbidden", 'User "me" cannot patch nodes'))
    names = "abcdefghijkl"
    nodes = [node(name, reservation("berth")) for name in names]
    server.on("GET", NODES, reply(page(1, *nodes)))
    for name, one in zip(names, nodes, strict=True):
        server.on("GET", f"{NODES}/{name}", reply(one))
        if name != "a":
            server.on("PATCH", f"{NODES}/{name}", reply(one))
    assert await unreserve("--scheduler-name=berth") == 1
    printed = capsys.readouterr()
    assert printed.err == 'berth: error: node/a may still be reserved: User "me" cannot patch nodes\n'
    assert sorted(printed.out.splitlines()) == [f"node/{name} unreserved" for name in names[1:]]


@pytest.mark.parametrize("answer", [status(403, "Forbidden", "no"), reply([]), reply(page(1, {"spec": 1}))])
async def test_a_failed_list_is_reported(server, unreserve, capsys, answer):
    server.on("GET", NODES, answer)
    assert await unreserve("--scheduler-name=berth") == 1
    printed = capsys.readouterr()
    assert (printed.out, printed.err.startswith("berth: error: cannot list the nodes: ")) == ("", True)


def test_a_missing_kubeconfig_is_invalid_input(tmp_path, capsys):
    assert main(["unreserve", "--scheduler-name=berth", f"--kubeconfig={tmp_path / 'missing'}"]) == 2
    assert "missing" in capsys.readouterr().err


@pytest.mark.parametrize("flags", [[], ["--scheduler-name="], ["--scheduler-name=a,b"]])
def test_scheduler_names_are_required_and_checked(tmp_path, capsys, flags):
    with pytest.raises(SystemExit, match="2"):
        main(["unreserve", f"--kubeconfig={tmp_path / 'missing'}", *flags])
    assert "--scheduler-name" in capsys.readouterr().err.splitlines()[-1]
