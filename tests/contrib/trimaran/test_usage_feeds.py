import math
import time

import pytest

from scheduler.client.transport.session import Session
from scheduler.contrib.trimaran.endpoint import Endpoint
from scheduler.contrib.trimaran.usage_feeds import GROUP, METRICS, CustomMetrics, NodeExporter
from scheduler.sdk.background import ApiReader, FeedError, Secret
from tests.contrib.trimaran.loads import stamp
from tests.contrib.trimaran.test_prometheus import vector
from tests.fakes.apiserver import reply, status


async def scrape(server, *answers):
    server.on("GET", "/api/v1/query", *answers)
    return await NodeExporter(30, Endpoint("metrics.address", Secret(server.url))).fetch(None)


def value(name, amount, age=0):
    return {"describedObject": {"kind": "Node", "name": name}, "timestamp": stamp(time.time() - age), "value": amount}


async def adapt(server, cpu, memory=None, first=None):
    for metric, answer in zip(METRICS, (cpu, memory or cpu), strict=True):
        server.on("GET", f"/apis/{GROUP}/v1beta1/nodes/*/{metric}", first or answer)
        server.on("GET", f"/apis/{GROUP}/v1beta2/nodes/*/{metric}", answer)
    async with Session(server.connection, qps=0) as session:
        return await CustomMetrics(30).fetch(ApiReader(session))


async def test_two_queries_cover_all_nodes(server):
    report = await scrape(server, vector(a="0.5", b="0.25"), vector(a="0.125", b="NaN"))
    assert (report.nodes["a"].cpu_mean, report.nodes["a"].memory_mean, len(server.requests)) == (50, 12.5, 2)
    assert math.isnan(report.nodes["b"].memory_mean)
    with pytest.raises(FeedError, match="scrape node-exporter"):
        await scrape(server, vector())


@pytest.mark.parametrize("first", [None, status(404)])
async def test_custom_metrics_are_ratios_in_either_version_without_old_and_malformed_ones(server, first, caplog):
    cpu = [value("a", "250m", 60), value("old", "1", 400), value("amount", "much"), value("huge", "9e999"), {}]
    report = await adapt(server, reply({"items": cpu}), reply({"items": [value("a", "500m", 60)]}), first)
    assert {name: load[1:3] for name, load in report.nodes.items()} == {"a": (25, 50)}
    assert report.end <= time.time() - 60
    assert "skipped 4 of its measurements" in caplog.text


@pytest.mark.parametrize(
    ("answer", "fix"),
    [
        (status(404), "install prometheus-adapter"),
        (status(403), "berth config rbac"),
        (reply({"items": []}), "check the adapter's rules"),
        (reply([]), "malformed"),
    ],
)
async def test_failures_name_the_fix(server, answer, fix):
    with pytest.raises(FeedError, match=fix):
        await adapt(server, answer)


def test_the_interval_sets_the_period():
    assert [CustomMetrics(interval).period for interval in (0.001, 90)] == [1, 90]
