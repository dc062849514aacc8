import ssl
import traceback

import pytest
import trustme
from aiohttp import web
from aiohttp.test_utils import RawTestServer

from scheduler.contrib.trimaran import endpoint
from scheduler.contrib.trimaran.endpoint import Endpoint
from scheduler.sdk.background import FeedError, Secret
from tests.fakes.apiserver import no_answer, reply, status

TOKEN = "hunter2"


async def get(url, token=TOKEN, *, verify=True):
    return await Endpoint("metricProvider.address", Secret(url), Secret(token), verify).get("/data", list[int])


async def test_a_path_prefix_and_basic_authentication(server):
    server.on("GET", "/prefix/data", reply([1]))
    assert await get(server.url.replace("//", "//me:p%40ss@") + "/prefix/") == [1]
    assert server.requests[0].headers["Authorization"] == "Basic bWU6cEBzcw=="


@pytest.mark.parametrize(
    ("answer", "message"),
    [
        (status(401, message=TOKEN), "denied with status 401: check metricProvider.token"),
        (status(500, message=TOKEN), "status 500: check the server and metricProvider.address"),
        (reply([TOKEN]), "malformed"),
        (reply([1] * 1000), "too large"),
        (no_answer(), "the request failed"),
    ],
)
async def test_failures_name_the_fix_but_not_the_token(server, answer, message, monkeypatch):
    monkeypatch.setattr(endpoint, "MAX_BYTES", 1000)
    server.on("GET", "/data", answer)
    with pytest.raises(FeedError, match=message) as error:
        await get(server.url)
    assert TOKEN not in "".join(traceback.format_exception(error.value))


async def test_a_token_that_is_no_valid_header(server):
    with pytest.raises(FeedError, match="the request failed"):
        await get(server.url, "two\nlines")


async def test_certificates(tmp_path, monkeypatch):
    async def answer(request):
        return web.json_response([1])

    authority, context = trustme.CA(), ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    authority.issue_cert("127.0.0.1").configure_cert(context)
    authority.cert_pem.write_to_path(ca := str(tmp_path / "ca.crt"))
    server = RawTestServer(answer)
    await server.start_server(ssl=context)
    url = f"https://127.0.0.1:{server.port}"
    try:
        assert await get(url, verify=False) == [1]
        with pytest.raises(FeedError, match="not trusted"):
            await get(url)
        with monkeypatch.context() as patch:
            patch.setenv("SSL_CERT_FILE", ca)
            assert await get(url) == [1]
        monkeypatch.setenv("ENABLE_OPENSHIFT_AUTH", "true")
        monkeypatch.setattr(endpoint, "SERVICE_ACCOUNT_CA", ca)
        assert await get(url) == [1]
        monkeypatch.setattr(endpoint, "SERVICE_ACCOUNT_CA", str(tmp_path / "missing"))
        with pytest.raises(FeedError, match="ENABLE_OPENSHIFT_AUTH is set"):
            await get(url, verify=False)
    finally:
        await server.close()
