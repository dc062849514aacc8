"""`berth pending`."""

from __future__ import annotations

import json

import pytest

from scheduler.cli import remote
from scheduler.cli.main import main
from scheduler.client.auth import Connection
from scheduler.remote.api_client import RefusedError
from scheduler.remote.leader import ReachError
from tests.cli.test_explain import FakeScheduler, scheduler  # noqa: F401 (a fixture)


def test_lists_pending_pods_in_the_context_namespace(scheduler, capsys):  # noqa: F811
    assert main(["pending"]) == 0
    out = capsys.readouterr().out
    assert "1 pod is waiting" in out
    assert "berth explain pod -n shop big" in out


@pytest.mark.parametrize(("flags", "total"), [(["-A"], 1), (["-n", "lab"], 0), (["-n", "shop"], 1)])
def test_lists_another_namespace_or_all_namespaces(scheduler, capsys, flags, total):  # noqa: F811
    assert main(["pending", *flags, "-o", "json"]) == 0
    assert json.loads(capsys.readouterr().out)["total"] == total


def test_reports_denied_access(scheduler, capsys, monkeypatch):  # noqa: F811
    async def refuse(self, selector):
        raise ReachError("the scheduler denied access")

    monkeypatch.setattr(FakeScheduler, "pending", refuse)
    scheduler.denied.add("list")
    assert main(["pending"]) == 1
    errors = "berth: error: the scheduler denied access\nberth: error: cannot list pods: forbidden\n"
    assert capsys.readouterr().err == errors


def test_connection_flags_locate_the_scheduler(monkeypatch):
    places = []

    class Way:
        async def __aenter__(self):
            raise RefusedError(500, "", "enough")

        async def __aexit__(self, *error):
            return None

    def through(connection, place):
        places.append(place)
        return Way()

    async def connection_of(namespace):
        return Connection("https://cluster.example.com")

    monkeypatch.setattr("scheduler.remote.leader.through_api_server", through)
    monkeypatch.setattr(remote, "connection_of", connection_of)
    flags = ["--scheduler-namespace", "sched", "--lease-name", "mine", "--scheduler-port", "4433"]
    assert main(["pending", *flags]) == 1
    assert (places[0].namespace, places[0].lease, places[0].port) == ("sched", "mine", 4433)


def test_selector_and_wide_output(scheduler, capsys):  # noqa: F811
    assert main(["-n", "lab", "pending", "-A", "-l", "app=web", "-o", "wide"]) == 0
    headings, row = capsys.readouterr().out.splitlines()[1:3]
    assert (headings.split()[-3:], row.split()[-1]) == (["SCHEDULER", "STATE", "NAMES"], "big")
    assert main(["pending", "-l", "=web"]) == 2
    assert scheduler.asked == ["app=web"]
