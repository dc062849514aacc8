"""Berth without cel-expr-python: only pods that need a selector wait, and every output names the cause."""

import json
import sys
from pathlib import Path

import pytest

from scheduler.cli.main import main
from scheduler.client.kinds import PODS
from scheduler.devices.cel_library import cel_problem
from scheduler.devices.selectors import SelectorCache, SelectorError
from tests.builders import node, pod
from tests.explain.whynot.cluster import Cluster
from tests.fakes.devices import (
    DeviceRig,
    allocated,
    claim,
    device_class,
    exactly,
    first_available,
    gpus,
    model_is,
    resource_slice,
    user,
)
from tests.simulate.devices.gpus import Result

GPU = "example.com/gpu"
CAUSE = "device selectors need the Python package cel-expr-python, which is not installed: install it and restart"


def fail_import(monkeypatch, error):
    def import_module(_name):
        raise error

    monkeypatch.setattr("scheduler.devices.cel_library.import_module", import_module)
    cel_problem.cache_clear()


@pytest.fixture(autouse=True)
def _forget_the_result():
    yield
    cel_problem.cache_clear()


@pytest.fixture(params=[True, False], ids=["missing", "installed"])
def missing(request, monkeypatch):
    if request.param:
        fail_import(monkeypatch, ModuleNotFoundError(name="cel_expr_python"))
    return request.param


def test_a_library_that_does_not_load_is_reported_with_its_error(monkeypatch):
    monkeypatch.setitem(sys.modules, "cel_expr_python.cel", None)
    cel_problem.cache_clear()
    assert "cel-expr-python, which cannot be loaded (import of cel_expr_python.cel halted" in cel_problem()
    with pytest.raises(SelectorError, match="cannot be loaded"):
        SelectorCache().matches("true", "driver", None, lambda: None)


@pytest.mark.parametrize(
    "objects",
    [
        [claim("p", exactly(selectors=model_is("a100")))],
        [claim("p", first_available({"selectors": model_is("a100")}, {}))],
        [claim("p", exactly(deviceClassName="picky")), device_class("picky", selectors=model_is("a100"))],
    ],
    ids=["request", "alternative", "class"],
)
async def test_only_a_pod_that_needs_a_selector_waits(missing, objects):
    rig = DeviceRig(n=gpus(3))
    picky = exactly(selectors=model_is("a100"))
    rig.store(*objects, claim("any"), claim("ready", picky, status=allocated("n", "gpu-2", users=())))
    rig.put(user("p"), user("any"), user("ready"), pod("plain"))
    await rig.run()
    assert [rig.node_of(name) for name in ("p", "any", "ready", "plain")] == ["" if missing else "n", "n", "n", "n"]
    if missing:
        assert (rig.condition("p").reason, CAUSE in rig.message("p")) == ("Unschedulable", True)
        assert [each.reason for each in rig.cluster.events if CAUSE in each.note] == ["FailedScheduling"]
        await rig.retry()
        assert sum(CAUSE in each.note for each in rig.cluster.events) == 1


@pytest.mark.parametrize("extended", [True, False])
async def test_no_victim_is_preempted_for_it(missing, extended):
    rig = DeviceRig(n=gpus(1))
    rig.store(device_class(selectors=model_is("a100"), extendedResourceName=GPU), claim("p"))
    rig.put(pod("victim").cpu("8").on("n"))
    rig.put((pod("p").requests({GPU: "1"}) if extended else user("p")).cpu("1").priority(100))
    await rig.run()
    await rig.retry()
    assert (rig.cluster.get(PODS, "default", "victim") is not None) == missing


async def test_a_node_with_a_device_plugin_still_serves_an_extended_resource(missing):
    rig = DeviceRig(dra=gpus(1))
    rig.put(node("plugin").capacity(cpu="8", **{GPU: "1"}))
    rig.store(device_class(selectors=model_is("a100"), extendedResourceName=GPU))
    rig.put(*(pod(name).requests({GPU: "1"}) for name in "pq"))
    await rig.run()
    assert {rig.node_of(name) for name in "pq"} == {"plugin", "" if missing else "dra"}
    assert not missing or CAUSE in rig.message("q")


@pytest.fixture
def example(monkeypatch):
    monkeypatch.chdir(Path(__file__).parents[2] / "docs/examples/gpu")


@pytest.mark.usefixtures("example")
def test_simulate_reports_the_pods_as_not_simulated(missing):
    result = Result([], "-f .")
    assert any(result.nodes.values()) != missing
    assert [each.startswith("NotSimulated Pod default/") and CAUSE in each for each in result.findings] == [
        True
    ] * missing


@pytest.mark.usefixtures("example")
def test_the_wide_table_names_the_cause(missing, capsys):
    assert main(["simulate", "-f", ".", "-o", "wide"]) == 0
    assert (CAUSE in " ".join(capsys.readouterr().out.split())) == missing


def test_version_names_the_cause(missing, capsys):
    assert main(["version"]) == 0
    assert (CAUSE in capsys.readouterr().out) == missing
    assert main(["version", "-o", "json"]) == 0
    assert json.loads(capsys.readouterr().out)["deviceSelectors"] != missing


def test_explain_names_the_cause(missing):
    objects = [device_class(), resource_slice("n", gpus(1)), claim("p", exactly(selectors=model_is("h100")))]
    assert (CAUSE in Cluster([node("n")], objects=objects).why_not(user("p")).sentence) == missing


def test_explain_names_the_cause_for_an_extended_resource(missing):
    objects = [device_class(selectors=model_is("h100"), extendedResourceName=GPU), resource_slice("n", gpus(1))]
    answer = Cluster([node("n")], objects=objects).why_not(pod("p").requests({GPU: "1"}))
    assert (CAUSE in answer.sentence) == missing
