"""Listing the resources that an API server serves."""

import pytest

from scheduler.client.discovery import discover
from scheduler.client.errors import ApiError
from scheduler.client.transport.session import Session
from tests.fakes.apiserver import FakeApiServer, status
from tests.fakes.discovery import entry, serve_discovery


@pytest.fixture
async def server():
    async with FakeApiServer() as fake:
        widgets = [entry("Widget", "wd"), entry("Widget", plural="widgets/status")]
        serve_discovery(fake, {"a.io/v2": widgets, "a.io/v1": widgets, "b.io/v1": [entry("Box", plural="boxes")]})
        yield fake


async def discovered(server, wanted=lambda _: True):
    async with Session(server.connection, qps=0) as session:
        return await discover(session, wanted)


async def test_lists_each_version_without_subresources(server):
    found = await discovered(server)
    assert [one.path() for one in found.versions_of("a.io", "Widget")] == [
        "/apis/a.io/v2/widgets",
        "/apis/a.io/v1/widgets",
    ]
    assert [one.names for one in found.served[1:]] == [{"widget", "widgets", "wd"}, {"box", "boxes"}]


async def test_requests_only_the_wanted_groups(server):
    await discovered(server, "b.io".__eq__)
    assert [seen.path for seen in server.requests] == ["/apis", "/apis/b.io/v1"]


async def test_an_unavailable_version_does_not_hide_the_others(server):
    server.on("GET", "/apis/a.io/v2", status(503, "ServiceUnavailable", "down"))
    server.on("GET", "/apis/a.io/v1", status(404, "NotFound"))
    found = await discovered(server)
    assert ([one.resource.kind for one in found.served], found.failures) == (["Box"], {"a.io/v2": "down"})


async def test_a_forbidden_list_of_groups_is_an_error(server):
    server.on("GET", "/apis", status(403, "Forbidden", "no"))
    with pytest.raises(ApiError):
        await discovered(server)
