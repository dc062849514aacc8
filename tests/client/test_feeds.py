import pytest

from scheduler.api.kinds import Kind
from scheduler.client.feeds import ApiReader, FeedError
from tests.fakes.apiserver import page, reply, status

METERS = Kind("example.com/v1", "Meter", "meters", namespaced=False)
PATH = "/apis/example.com/v1/meters"


async def test_all_pages_are_listed_without_invalid_objects(server, session):
    first, second = ({"metadata": {"name": name}} for name in "ab")
    server.on("GET", PATH, reply(page(1, first, {"metadata": 3}, more="next")), reply(page(1, second)))
    problems = []
    items = await ApiReader(session).list(METERS, on_invalid=problems.append)
    assert [item["metadata"]["name"] for item in items] == ["a", "b"]
    assert len(problems) == 1
    assert server.requests[1].query["continue"] == "next"


@pytest.mark.parametrize(("answer", "message"), [(status(403), "berth config rbac"), (reply([]), "malformed")])
async def test_failures(server, session, answer, message):
    server.on("GET", PATH, answer)
    with pytest.raises(FeedError, match=f"meters.example.com.*{message}"):
        await ApiReader(session).list(METERS, on_invalid=pytest.fail)
