import pytest

from scheduler.client.dispatcher import Dispatcher
from scheduler.client.errors import ApiError, NotLeadingError
from scheduler.client.fencing import WriteFence
from scheduler.client.objectwriter import ObjectWriter
from scheduler.client.transport.session import Session
from tests.fakes.apiserver import reply, status
from tests.fakes.kinds import GROUPS, group

PATH = "/apis/a.example/v1/namespaces/ns/podgroups"


async def test_writes_are_fenced(server):
    server.on("POST", PATH, reply(group()))
    fence = WriteFence(lambda: 60.0)
    async with Session(server.connection, fence=fence) as session:
        writer = ObjectWriter(Dispatcher(session).send)
        assert await writer.create(GROUPS, group()) == group()
        fence.close()
        with pytest.raises(NotLeadingError):
            await writer.create(GROUPS, group())
    assert len(server.requests) == 1


async def test_forbidden_write_names_the_fix(server, session):
    server.on("POST", PATH, status(403, "Forbidden", 'User "berth" cannot create resource'))
    with pytest.raises(ApiError, match="berth config rbac"):
        await ObjectWriter(Dispatcher(session).send).create(GROUPS, group())


@pytest.mark.parametrize(("namespace", "name"), [("ns", ""), ("", "g")])
async def test_incomplete_name_is_rejected(namespace, name):
    with pytest.raises(ValueError, match="name"):
        await ObjectWriter().delete(GROUPS, namespace, name)
