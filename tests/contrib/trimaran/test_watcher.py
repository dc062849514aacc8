import math
import time

import numpy as np
import pytest

from scheduler.contrib.trimaran.base import feed_of
from scheduler.contrib.trimaran.report import Load
from scheduler.contrib.trimaran.watcher import Metric, load_of
from scheduler.sdk.background import FeedError
from tests.contrib.trimaran.loads import PACKING, arguments
from tests.fakes.apiserver import reply, status

METRICS = [{"name": "load", "type": kind, "operator": "AVG", "value": 30} for kind in ("CPU", "Memory", "Energy")]
DATA = {"NodeMetricsMap": {"a": {"metrics": METRICS, "tags": {}}, "b": {"metrics": None}}}


def watcher(server, answer):
    server.on("GET", "/watcher", answer)
    return feed_of(arguments(PACKING, watcherAddress=server.url, metricProvider={"token": "for the provider"}))


async def test_the_report_ends_with_the_window(server):
    feed = watcher(server, reply({"window": {"duration": "15m", "start": 100, "end": 1000}, "data": DATA}))
    report = await feed.fetch(None)
    assert (report.nodes["a"], report.end) == (Load(30, 30, 30), 1000)
    assert math.isnan(report.nodes["b"].cpu_level)
    assert feed.expired(report, time.time())
    assert "Authorization" not in server.requests[0].headers


@pytest.mark.parametrize("end", [0, 2**40])
async def test_a_missing_or_future_window_ends_now(server, end):
    before = time.time()
    report = await watcher(server, reply({"window": {"end": end}, "data": DATA})).fetch(None)
    assert before <= report.end <= time.time()


@pytest.mark.parametrize(
    ("answer", "message"),
    [(status(404), "status 404"), (reply({"data": {"NodeMetricsMap": None}}), "no nodes"), (reply([]), "malformed")],
)
async def test_failures(server, answer, message):
    with pytest.raises(FeedError, match=message):
        await watcher(server, answer).fetch(None)


@pytest.mark.parametrize(
    ("values", "expected"),
    [
        ({"AVG": 10, "STD": 2}, Load(10, 10, cpu_deviation=2)),
        ({"Latest": 20}, Load(20, 20)),
        ({"AVG": 10, "Latest": 20}, Load(20, 10)),
        ({"Latest": 20, "AVG": 10}, Load(10, 10)),
        ({"": 30}, Load(cpu_mean=30)),
        ({"STD": 2}, Load(cpu_mean=0, cpu_deviation=2)),
        ({}, Load()),
    ],
)
def test_which_operator_each_plugin_reads(values, expected):
    np.testing.assert_array_equal(load_of([Metric("CPU", *pair) for pair in values.items()]), expected)
