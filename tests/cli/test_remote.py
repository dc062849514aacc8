"""The flags that locate a running scheduler, and the connections that they select."""

from __future__ import annotations

from contextlib import asynccontextmanager
from typing import TYPE_CHECKING, Any

import msgspec
import pytest

from scheduler.cli.main import build_parser
from scheduler.cli.remote import asking, connection_of, way_of
from scheduler.client.auth import AuthError
from scheduler.client.transport.http1 import HttpResponse
from scheduler.remote import direct, leader
from scheduler.remote.leader import Place
from tests.fakes.decisions import FakeDecisions

if TYPE_CHECKING:
    import argparse
    from collections.abc import AsyncIterator
    from pathlib import Path

CONNECTION: Any = object()


def flags(*arguments: str) -> argparse.Namespace:
    return build_parser().parse_args(["pending", *arguments])


@pytest.fixture
def ways(monkeypatch: pytest.MonkeyPatch) -> list[Any]:
    """The connections that were opened."""
    taken: list[Any] = []

    def through(connection: Any, place: Place) -> Any:
        taken.append(("API server", connection, place))
        return scheduler()

    def at(connection: Any, address: str, **tls: Any) -> Any:
        taken.append(("address", connection, address, tls))
        return scheduler()

    monkeypatch.setattr(leader, "through_api_server", through)
    monkeypatch.setattr(direct, "at_address", at)
    return taken


@asynccontextmanager
async def scheduler() -> AsyncIterator[Any]:
    class Requests:
        async def get(self, path: str, *, known: str = "") -> HttpResponse:
            return HttpResponse(200, msgspec.json.encode(FakeDecisions().overview()))

    yield Requests()


def test_defaults_to_the_lease_that_the_chart_creates(ways: list[Any]) -> None:
    way_of(flags(), CONNECTION)
    assert ways == [("API server", CONNECTION, Place(namespace="kube-system", lease="berth", port=0))]


def test_flags_override_the_namespace_lease_and_port(ways: list[Any]) -> None:
    way_of(flags("--scheduler-namespace", "sched", "--lease-name", "mine", "--scheduler-port", "10260"), CONNECTION)
    assert ways == [("API server", CONNECTION, Place(namespace="sched", lease="mine", port=10260))]


@pytest.mark.parametrize(
    ("more", "tls"),
    [
        ([], {"authority": "", "unverified": False}),
        (["--certificate-authority", "ca.crt"], {"authority": "ca.crt", "unverified": False}),
        (["--insecure-skip-tls-verify"], {"authority": "", "unverified": True}),
    ],
)
def test_server_flag_connects_directly(ways: list[Any], more: list[str], tls: dict[str, Any]) -> None:
    way_of(flags("--server", "https://127.0.0.1:10259", *more), CONNECTION)
    assert ways == [("address", CONNECTION, "https://127.0.0.1:10259", tls)]


@pytest.mark.parametrize("command", [["pending"], ["page"], ["explain", "pod", "web-1"]])
def test_all_remote_commands_share_the_connection_flags(command: list[str]) -> None:
    given = build_parser().parse_args([*command, "--context", "c", "--lease-name", "l", "--server", "https://x"])
    assert (given.context, given.lease_name, given.server) == ("c", "l", "https://x")


async def test_yields_a_client_for_the_selected_scheduler(ways: list[Any]) -> None:
    async with asking(flags(), CONNECTION) as found:
        assert (await found.overview()).kubernetes_version == "v1.37.2"
    assert len(ways) == 1


async def test_reports_a_missing_kubeconfig(tmp_path: Path) -> None:
    with pytest.raises(AuthError, match="nowhere"):
        await connection_of(flags("--kubeconfig", str(tmp_path / "nowhere")))


async def test_reports_an_unknown_context(tmp_path: Path) -> None:
    path = tmp_path / "kubeconfig"
    path.write_text("apiVersion: v1\nkind: Config\nclusters: []\ncontexts: []\nusers: []\n")
    with pytest.raises(AuthError, match="elsewhere"):
        await connection_of(flags("--kubeconfig", str(path), "--context", "elsewhere"))


@pytest.mark.parametrize("given", [("--certificate-authority", "ca.crt"), ("--insecure-skip-tls-verify",)])
async def test_rejects_tls_flags_without_a_server(given: tuple[str, ...]) -> None:
    with pytest.raises(AuthError, match=f"{given[0]} applies to the certificate of --server"):
        await connection_of(flags(*given))
