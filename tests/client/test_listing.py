from __future__ import annotations

from scheduler.client.kinds import PODS, Selection
from scheduler.client.listing import Lister
from tests.fakes.apiserver import page, pod, reply


async def test_every_page_is_requested_with_the_selectors_and_no_resource_version(server, session):
    server.on("GET", "/api/v1/pods", reply(page(5, pod("a", 1), more="next")), reply(page(5)))
    lister = Lister(session, PODS, Selection(field="a!=b", label="c=d"))
    assert [len(one.items) async for one in lister.pages(1, within=10)] == [1, 0]
    first = {"limit": "1", "fieldSelector": "a!=b", "labelSelector": "c=d"}
    assert [request.query for request in server.requests] == [first, {**first, "continue": "next"}]
