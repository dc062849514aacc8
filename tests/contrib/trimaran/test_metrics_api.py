import time

import pytest

from scheduler.client.transport.session import Session
from scheduler.contrib.trimaran.metrics_api import MetricsApi
from scheduler.contrib.trimaran.report import Load
from scheduler.sdk.background import ApiReader, FeedError
from tests.contrib.trimaran.loads import node_metrics, stamp
from tests.fakes.apiserver import page, reply, status


async def fetch(server, answer):
    server.on("GET", "/apis/metrics.k8s.io/v1beta1/nodes", answer)
    async with Session(server.connection, qps=0) as session:
        return await MetricsApi().fetch(ApiReader(session))


async def test_usage_is_read_in_milli_cpu_and_bytes(server):
    report = await fetch(server, reply(page(1, node_metrics("a", "250000001n", "2Ki", timestamp=stamp(time.time())))))
    assert report.nodes == {"a": Load(251, 251, 2048)}
    assert report.absolute


async def test_old_and_malformed_objects_are_left_out(server, caplog):
    bad = [
        node_metrics("old", "1", timestamp=stamp(time.time() - 3600)),
        node_metrics("amount", "much"),
        node_metrics("time", "1", timestamp="noon"),
        node_metrics("shape", "1", usage=[]),
    ]
    assert list((await fetch(server, reply(page(1, *bad, node_metrics("a", "1"))))).nodes) == ["a"]
    assert "skipped 4 of its measurements" in caplog.text


@pytest.mark.parametrize(
    ("answer", "fix"),
    [
        (status(404), "install metrics-server"),
        (status(403), "berth config rbac"),
        (status(503), "check metrics-server and the APIService"),
        (reply(page(1)), "no usable NodeMetrics"),
    ],
)
async def test_failures_name_the_fix(server, answer, fix):
    with pytest.raises(FeedError, match=fix):
        await fetch(server, answer)
