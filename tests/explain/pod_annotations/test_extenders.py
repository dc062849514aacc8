"""Extender responses in kube-scheduler-simulator's format."""

from __future__ import annotations

import json

from msgspec.structs import replace

from scheduler.client.extender.interface import VictimUIDs
from scheduler.explain.pod_annotations.extenders import KEYS, NOTHING, ExtenderResponses, heard
from scheduler.explain.pod_annotations.results import LIMIT, PREFIX, Plugins, to_annotations
from scheduler.explain.views import Decision, Feasible, Rejected, ScoreColumn, Step, Summary
from scheduler.framework.extenders import ExtenderCalls, Refused
from scheduler.framework.interface import Eviction
from tests.builders import info, pod
from tests.framework.stubs import StubExtender, passing

FIRST, SECOND = "http://first/", "http://second/"
PLUGINS = Plugins(filter=("NodeResourcesFit",), extenders=(FIRST, SECOND))
HEARD = ExtenderResponses(
    {FIRST: Refused({"c": "small"}, {}), SECOND: Refused({}, {"d": "odd"})},
    {FIRST: {"c": VictimUIDs(("u1", "u2"), 1)}},
)


def column(plugin, *weighted):
    return ScoreColumn(plugin=plugin, weight=1, raw=weighted, normalized=weighted, weighted=weighted)


PLACED = Decision(
    summary=Summary(id=1, time="", pod="ns/a", result="Scheduled", node="a"),
    feasible=Feasible(
        names=("a", "b"), totals=(70, 40), columns=(column("NodeResourcesFit", 50, 30), column(FIRST, 20, 10))
    ),
    rejected=(
        Rejected(plugin="", code="Unschedulable", reasons=("small",), nodes=("c",)),
        Rejected(plugin="", code="UnschedulableAndUnresolvable", reasons=("odd",), nodes=("d",)),
        Rejected(plugin="NodeResourcesFit", code="Unschedulable", reasons=("cpu",), nodes=("e",)),
    ),
    steps=(Step(point="Bind", plugin=SECOND, seconds=0.1),),
)


def of(decision, heard=HEARD, present=None, **more):
    found = to_annotations(decision, PLUGINS, present or {}, heard=heard, **more)
    return {
        key.removeprefix(PREFIX): json.loads(text) if text and text[0] in "{[" else text for key, text in found.items()
    }


def test_responses_are_keyed_by_extender_url():
    found = of(PLACED)
    assert {key: found[key] for key in KEYS} == {
        "extender-filter-result": {
            FIRST: {
                "Nodes": None,
                "NodeNames": ["a", "b", "d"],
                "FailedNodes": {"c": "small"},
                "FailedAndUnresolvableNodes": {},
                "Error": "",
            },
            SECOND: {
                "Nodes": None,
                "NodeNames": ["a", "b"],
                "FailedNodes": {},
                "FailedAndUnresolvableNodes": {"d": "odd"},
                "Error": "",
            },
        },
        "extender-prioritize-result": {FIRST: [{"Host": "a", "Score": 20}, {"Host": "b", "Score": 10}]},
        "extender-preempt-result": {
            FIRST: {"NodeNameToMetaVictims": {"c": {"Pods": [{"UID": "u1"}, {"UID": "u2"}], "NumPDBViolations": 1}}}
        },
        "extender-bind-result": {SECOND: {"Error": ""}},
    }


def test_extenders_are_omitted_from_plugin_results():
    found = of(PLACED)
    assert found["score-result"] == {"a": {"NodeResourcesFit": "50"}, "b": {"NodeResourcesFit": "30"}}
    assert found["filter-result"]["c"] == {"NodeResourcesFit": "passed"}
    assert found["filter-result"]["e"] == {"NodeResourcesFit": "cpu"}
    assert found["bind-result"] == {}


def test_the_last_history_entry_includes_extender_results():
    found = of(PLACED)
    assert json.loads(found["result-history"][-1][PREFIX + KEYS[3]]) == found[KEYS[3]]


def test_removes_stale_keys_if_no_extender_responded():
    alone = replace(PLACED, feasible=replace(PLACED.feasible, columns=()), steps=())
    assert not set(KEYS) & of(alone, NOTHING).keys()
    assert of(alone, NOTHING, {PREFIX + KEYS[0]: "{}"})[KEYS[0]] is None


def test_omitted_nodes_are_omitted_from_all_extender_results():
    many = tuple(f"node-{number:05}" for number in range(9000))
    feasible = Feasible(names=many, totals=(1,) * 9000, columns=(column(FIRST, *range(9000)),))
    refused = ExtenderResponses({FIRST: Refused({f"far-{number:05}": "small" for number in range(9000)}, {})})
    rejected = (
        Rejected(plugin="", code="Unschedulable", reasons=("small",), nodes=tuple(refused.refused[FIRST].failed)),
    )
    decision = replace(PLACED, feasible=feasible, rejected=rejected)
    found = to_annotations(decision, PLUGINS, {}, heard=refused)
    assert sum(len(key) + len(text) for key, text in found.items() if text) <= LIMIT
    values = {key: json.loads(found[PREFIX + key])[FIRST] for key in KEYS[:2]}
    names = set(json.loads(found[PREFIX + "filter-result"]))
    assert set(values[KEYS[0]]["NodeNames"]) | set(values[KEYS[0]]["FailedNodes"]) == names
    assert {one["Host"] for one in values[KEYS[1]]} == names & set(many)
    assert len(names) > 100


async def test_stores_the_responses_of_each_extender():
    calls = ExtenderCalls(
        [
            StubExtender(FIRST, filter=passing("a", "b", failed={"c": "small"}), preempt={"a": VictimUIDs(("u",), 2)}),
            StubExtender(SECOND, filter=passing("a", unresolvable={"b": "odd"})),
            StubExtender("http://mute", prioritize=[]),
        ],
        info(pod("p")),
    )
    assert heard(calls) is NOTHING
    calls.filter(["a", "b", "c"])
    victim = info(pod("v").uid("u"))
    calls.preempt([Eviction("a", (victim,))], lambda _: [victim])
    found = heard(calls)
    assert found.refused == {FIRST: Refused({"c": "small"}, {}), SECOND: Refused({}, {"b": "odd"})}
    assert found.preempted == {FIRST: {"a": VictimUIDs(("u",), 2)}}
    assert found.size == 4
