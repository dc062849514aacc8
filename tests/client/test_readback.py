"""Reading a pod from the API server."""

from __future__ import annotations

import pytest

from scheduler.client.errors import TransportError
from scheduler.client.readback import read_pod
from tests.fakes.apiserver import pod, reply

PATH = "/api/v1/namespaces/ns/pods/a"


async def test_it_returns_identity_version_and_node(server, session):
    server.on("GET", PATH, reply(pod("a", 6, node="n")))
    stored = await read_pod(session, "ns", "a", within=5.0)
    assert (stored.metadata.uid, stored.metadata.resource_version, stored.spec.node_name) == ("uid-a", "6", "n")


async def test_a_response_that_is_no_pod_is_a_transport_error(server, session):
    server.on("GET", PATH, reply("Sign in"))
    with pytest.raises(TransportError, match="pod ns/a cannot be decoded"):
        await read_pod(session, "ns", "a", within=5.0)
