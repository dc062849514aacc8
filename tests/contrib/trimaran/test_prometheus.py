import math

import pytest

from scheduler.contrib.trimaran.base import feed_of
from scheduler.contrib.trimaran.report import Load
from scheduler.sdk.background import FeedError
from tests.contrib.trimaran.loads import PACKING, arguments
from tests.fakes.apiserver import reply


def vector(**values):
    result = [{"metric": {"instance": name}, "value": [1.5, value]} for name, value in values.items()]
    return reply({"status": "success", "data": {"resultType": "vector", "result": result}})


async def fetch(server, *answers):
    server.on("GET", "/api/v1/query", *answers)
    provider = {"type": "Prometheus", "address": server.url, "token": "abc\n"}
    return await feed_of(arguments(PACKING, metricProvider=provider)).fetch(None)


async def test_queries_and_percentages(server):
    report = await fetch(server, vector(a="0.5"), vector(a="0.25"), vector(a="0.125"), vector(a="0.0625"))
    assert report.nodes == {"a": Load(50, 50, 25, 12.5, 6.25)}
    assert [seen.query["query"] for seen in server.requests] == [
        "avg_over_time(instance:node_cpu:ratio[15m])",
        "avg_over_time(instance:node_memory_utilisation:ratio[15m])",
        "stddev_over_time(instance:node_cpu:ratio[15m])",
        "stddev_over_time(instance:node_memory_utilisation:ratio[15m])",
    ]
    assert {seen.headers["Authorization"] for seen in server.requests} == {"Bearer abc"}


async def test_values_that_are_not_finite_are_missing(server, caplog):
    report = await fetch(server, vector(a="0.5", b="NaN", c="+Inf", d="?"), vector())
    assert list(report.nodes) == ["a"]
    assert math.isnan(report.nodes["a"].memory_mean)
    assert "skipped 3" in caplog.text


@pytest.mark.parametrize(
    ("answer", "fix"), [(vector(), "add recording rules for"), (reply({"status": "error"}), "malformed")]
)
async def test_failures_name_the_fix(server, answer, fix):
    with pytest.raises(FeedError, match=fix):
        await fetch(server, answer)
