"""The sample feed in docs/plugins.md works."""

import re
import runpy

import pytest

from scheduler.client.transport.session import Session
from scheduler.sdk import simulate
from scheduler.sdk.background import ApiReader
from tests.builders import node, pod
from tests.docs.console import section
from tests.fakes.apiserver import FakeApiServer, page, reply


@pytest.fixture
def example(tmp_path):
    text = section("plugins.md", "Background data")
    (file := tmp_path / "berth_busy.py").write_text(re.findall(r"```python\n(.*?)```", text, re.DOTALL)[0])
    return runpy.run_path(str(file))


async def test_its_feed_lists_the_busy_nodes(example):
    items = [{"metadata": {"name": name}, "usage": {"cpu": cpu}} for name, cpu in (("a", "1"), ("b", "5"))]
    async with FakeApiServer() as server, Session(server.connection) as session:
        server.on("GET", "/apis/metrics.k8s.io/v1beta1/nodes", reply(page(1, *items)))
        assert await example["BusyNodes"]().fetch(ApiReader(session)) == {"b"}


def test_a_simulation_reports_its_note(example):
    objects = [{"apiVersion": "v1", "kind": "Node", **node(name).document} for name in "ab"]
    objects.append({"apiVersion": "v1", "kind": "Pod", **pod("p").document})
    result = simulate(objects, plugins={"AvoidBusy": example["AvoidBusy"]})
    assert result["default/p"].node
    assert list(map(str, result.findings)) == ["AvoidBusy: load is not simulated"]
