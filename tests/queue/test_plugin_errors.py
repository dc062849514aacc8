"""A plugin that fails on one pod does not affect the others."""

from __future__ import annotations

import math

import pytest

from scheduler.explain.evaluate import Evaluator
from scheduler.framework.events import ActionType, EventHint, EventResource
from scheduler.framework.interface import (
    EnqueueExtensions,
    PermitPlugin,
    PreBindPlugin,
    PreEnqueuePlugin,
    ReservePlugin,
)
from scheduler.framework.status import Code, Status
from scheduler.plugins.priority_sort import PrioritySort
from tests.builders import node, pod
from tests.cycle.rig import Rig


class Faulty(PrioritySort, PreEnqueuePlugin, ReservePlugin, PermitPlugin, PreBindPlugin, EnqueueExtensions):
    """Raises or returns `faults[method]` for the pod named "odd"."""

    name = "Faulty"

    def __init__(self, **faults):
        self.faults = faults

    def result(self, method, name="odd", default=None):
        result = self.faults.get(method, default) if name == "odd" else default
        if result is RuntimeError:
            raise RuntimeError("boom")
        return result

    def sort_key(self, pod, _enqueued):
        return self.result("sort_key", pod.name, pod.name)

    def pre_enqueue(self, pod):
        return self.result("pre_enqueue", pod.name)

    def ungated_pods(self, _held):
        return self.result("ungated_pods")

    def events_to_register(self):
        self.result("events")
        return [EventHint(EventResource.NODE, ActionType.ADD, lambda *_: 1 / 0)]

    def reserve(self, cycle, _node):
        return self.result("reserve", cycle.pod.name)

    def unreserve(self, cycle, _node):
        return self.result("unreserve", cycle.pod.name)

    def permit(self, cycle, _node):
        return self.result("permit", cycle.pod.name, (None, 0.0))

    def pre_bind_pre_flight(self, cycle, _node):
        return self.result("pre_flight", cycle.pod.name)

    async def pre_bind(self, cycle, _node):
        return self.result("pre_bind", cycle.pod.name)


async def scheduled_with(plugin):
    rig = Rig(plugin)
    rig.put(node("n"), pod("z"), pod("odd"), pod("a"))
    await rig.run()
    assert rig.node_of("a") == rig.node_of("z") == "n"
    assert not rig.state.assumed
    return rig


@pytest.mark.parametrize(
    ("point", "method", "fault", "queue"),
    [
        ("PreEnqueue", "pre_enqueue", RuntimeError, "gated"),
        ("PreEnqueue", "pre_enqueue", True, "gated"),
        ("Reserve", "reserve", RuntimeError, "backoff"),
        ("Reserve", "reserve", True, "backoff"),
        ("Permit", "permit", (True, 0), "backoff"),
        ("Permit", "permit", (Status(Code.WAIT), math.nan), "backoff"),
        ("Permit", "permit", (Status(Code.WAIT), None), "backoff"),
        ("PreBindPreFlight", "pre_flight", True, "backoff"),
        ("PreBind", "pre_bind", RuntimeError, "backoff"),
    ],
)
async def test_a_failure_holds_back_only_its_pod(point, method, fault, queue, caplog):
    rig = await scheduled_with(Faulty(**{method: fault}))
    assert rig.where("odd") == queue
    assert rig.metrics.plugin_errors.labels("Faulty", point).value == 1
    assert f"{point} plugin Faulty failed for pod default/odd" in caplog.messages


@pytest.mark.parametrize("method", ["ungated_pods", "events"])
async def test_a_gated_pod_is_retried_although_the_other_callbacks_fail(method):
    plugin = Faulty(pre_enqueue=RuntimeError, **{method: RuntimeError})
    rig = await scheduled_with(plugin)
    del plugin.faults["pre_enqueue"]
    rig.put(node("m"))
    await rig.run()
    assert rig.node_of("odd")


async def test_errors_are_recorded_as_events_and_explained(caplog):
    rig = await scheduled_with(Faulty(pre_enqueue=RuntimeError))
    message = 'running PreEnqueue plugin "Faulty": RuntimeError: boom'
    assert rig.notes("PluginError") == [message]
    rig.handlers.errors.repeat_events()
    assert rig.notes("PluginError") == [message, message]
    assert Evaluator(rig.scheduler).explain(rig.queue.get("default", "odd").pod).decision.summary.message == message
    rig.put(node("m"))
    assert rig.metrics.plugin_errors.labels("Faulty", "QueueingHint").value == 1
    assert rig.metrics.plugin_errors.labels("Faulty", "PreEnqueue").value == 2
    caplog.clear()
    rig.put(node("o"))
    assert not caplog.records


async def test_a_pod_without_a_sort_key_is_scheduled_last():
    rig = await scheduled_with(Faulty(sort_key=RuntimeError))
    assert [name for name, _, node_name in rig.outcomes if node_name] == ["a", "z", "odd"]
    assert rig.notes("PluginError") == ['running QueueSort plugin "Faulty": RuntimeError: boom']


async def test_a_pod_with_an_incomparable_sort_key_is_scheduled():
    rig = await scheduled_with(Faulty(sort_key=None))
    assert rig.node_of("odd") == "n"
    assert rig.metrics.plugin_errors.labels("Faulty", "QueueSort").value >= 1
