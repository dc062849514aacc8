"""What the plugins of a point say of the pods of a template, for as long as it is the same."""

from __future__ import annotations

import pytest

from scheduler.api.pinning import pinned_to
from scheduler.cycle.fastpath.pre_results import PreResults
from scheduler.framework.cycle import Cycle
from scheduler.framework.interface import NodeNames
from scheduler.framework.plugin_metrics import PRE_FILTER, PluginRecorder
from scheduler.framework.resultcache.constant_results import Step
from scheduler.framework.status import SKIP, unresolvable
from scheduler.metrics.scheduler_metrics import SchedulerMetrics
from tests.builders import info, pod, state
from tests.framework.stubs import PreFilter

SETTLED = Step(None, {"Settled": "left"}, skipped=("Idle",), counted=("Settled",))


class Fixture:
    """Has settled: Settled, and Idle, which skips. Asked each time: A, B (skips) and C (names the node)."""

    def __init__(self):
        self.cluster = state()
        self.plugins = {
            "A": PreFilter("A"),
            "B": PreFilter("B", SKIP),
            "C": PreFilter("C", NodeNames(frozenset({"n1"}))),
        }
        steps = [SETTLED, *(Step(plugin, {}, (), ()) for plugin in self.plugins.values())]
        self.answers = PreResults(
            PRE_FILTER, steps, lambda plugin: plugin.pre_filter, frozenset({"Idle", "B"}), naming=["C"]
        )
        self.metrics = SchedulerMetrics()

    def run(self, *, node="n1", sampled=False):
        """Whether the answers are the same for a pod that is pinned to a node, and what there is for the next point."""
        pending = info(pinned_to(pod("p").build(), node), self.cluster)
        cycle = Cycle(pending, self.cluster, "p", sampled=sampled)
        return self.answers.matches(cycle), cycle.data

    def counted(self):
        series = self.metrics.plugin_evaluation._series
        return {labels[0]: counter.value for labels, counter in series.items() if counter.value}

    def timed(self):
        return {
            (labels[0], labels[2]): series.count
            for labels, series in self.metrics.plugin_execution_duration._series.items()
        }


def test_those_that_have_settled_are_not_asked_and_what_they_left_is_there():
    assert Fixture().run() == (True, {"Settled": "left"})


@pytest.mark.parametrize(
    ("plugin", "answer"),
    [
        ("A", SKIP),
        ("A", unresolvable("no")),
        ("A", NodeNames(frozenset({"n1"}))),
        ("B", None),
        ("B", unresolvable("no")),
        ("C", None),
        ("C", SKIP),
        ("C", NodeNames(frozenset({"n2"}))),
        ("C", NodeNames(frozenset({"n1", "n2"}))),
    ],
)
def test_another_answer_of_one_ends_it(plugin, answer):
    fixture = Fixture()
    fixture.plugins[plugin].answer = answer
    assert not fixture.run()[0]


def test_the_node_that_is_named_is_that_of_the_pod():
    fixture = Fixture()
    assert not fixture.run(node="n2")[0]
    fixture.plugins["C"].answer = NodeNames(frozenset({"n2"}))
    assert fixture.run(node="n2")[0]


def test_all_but_those_that_skip_count_as_asked():
    fixture = Fixture()
    recorder = PluginRecorder(fixture.metrics, "p")
    for _ in range(3):
        fixture.run()
        fixture.answers.count(recorder, sampled=False)
    assert fixture.counted() == {"Settled": 3, "A": 3, "C": 3}
    assert fixture.timed() == {}


def test_in_a_cycle_that_is_timed_everyone_has_a_time():
    fixture = Fixture()
    fixture.run(sampled=True)
    fixture.answers.count(PluginRecorder(fixture.metrics, "p"), sampled=True)
    success = dict.fromkeys([("Settled", "Success"), ("A", "Success"), ("C", "Success")], 1)
    assert fixture.timed() == success | {("Idle", "Skip"): 1, ("B", "Skip"): 1}
