"""Scripts the API discovery of a fake API server."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from tests.fakes.apiserver import reply

if TYPE_CHECKING:
    from tests.fakes.apiserver import FakeApiServer


def entry(kind: str, *short_names: str, plural: str = "", namespaced: bool = True) -> dict[str, Any]:
    """Return a resource as discovery lists it."""
    name = plural or f"{kind.lower()}s"
    return {"name": name, "kind": kind, "namespaced": namespaced, "shortNames": short_names or None}


def serve_discovery(server: FakeApiServer, resources: dict[str, list[dict[str, Any]]]) -> None:
    """Make the server list these resources, given by apiVersion."""
    groups: dict[str, list[dict[str, str]]] = {}
    for api_version, entries in resources.items():
        group, _, version = api_version.partition("/")
        groups.setdefault(group, []).append({"version": version})
        server.on("GET", f"/apis/{api_version}", reply({"resources": entries}))
    server.on("GET", "/apis", reply({"groups": [{"name": name, "versions": each} for name, each in groups.items()]}))
