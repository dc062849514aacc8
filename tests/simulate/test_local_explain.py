"""Explaining a pod locally, from the objects that a user can read."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from scheduler.api.objects import PodSchedulingGroup
from scheduler.explain.evaluate import Evaluator
from scheduler.explain.explanation import story
from scheduler.explain.places import ALONE
from scheduler.simulate.inputs.manifests import ManifestError
from scheduler.simulate.local_explain import evaluate_here
from tests.builders import node, pod
from tests.explain.text.test_groups import lines

NODES = [node("a").capacity(cpu="4").build(), node("b").capacity(cpu="8").build()]


def test_evaluates_a_pending_pod_of_any_scheduler_in_isolation():
    pods = [pod("p").cpu("5").scheduler("default-scheduler").build(), pod("q").cpu("5").build()]
    found = evaluate_here([*NODES, *pods], "default", "p", asked=("a",))
    assert (found.source, found.pod.state, found.evaluation.decision.summary.result) == (
        "simulated",
        "Pending",
        "Scheduled",
    )
    assert found.evaluation.decision.feasible.names == ("b",)
    assert [(one.other, one.rejected.plugin) for one in found.compared] == [("a", "NodeResourcesFit")]


def test_evaluates_a_bound_pod_as_if_pending():
    placed = pod("p").cpu("5").on("b").scheduler("default-scheduler").build()
    found = evaluate_here([*NODES, placed], "default", "p")
    assert (found.pod.node, found.evaluation.decision.feasible.names) == ("b", ("b",))


@pytest.mark.parametrize("bound_to", ["", "a", "b"])
def test_gives_the_cause_of_a_score_difference_wherever_the_pod_is(bound_to):
    found = evaluate_here([*NODES, pod("p").cpu("2").on(bound_to).build()], "default", "p")
    words = {part.plugin: part.words for part in found.compared[0].parts}
    assert words["NodeResourcesFit"] == "25% against 50% of CPU requested"
    assert words["NodeResourcesFit"] in " ".join(lines(story(found)))


def test_the_story_compares_a_node_that_the_explanation_was_not_asked_about():
    found = evaluate_here([*NODES, node("c").capacity(cpu="1").build(), pod("p").cpu("2").build()], "default", "p")
    text = " ".join(lines(story(found, asked=("c",))))
    assert "Insufficient cpu" in text
    assert "25% against 50% of CPU requested" in text


def test_explains_an_unschedulable_pod():
    found = evaluate_here([*NODES, pod("p").cpu("9").build()], "default", "p")
    assert found.evaluation.decision.summary.message.startswith("0/2 nodes are available: 2 Insufficient cpu.")


def test_the_note_on_a_group_member_keeps_the_other_notes(monkeypatch):
    plain = pod("p").build()
    member = replace(plain, spec=replace(plain.spec, scheduling_group=PodSchedulingGroup(pod_group_name="g")))
    hint = "see the conditions of PodGroup default/g"
    assert evaluate_here([*NODES, member], "default", "p").evaluation.decision.incomplete == f"{ALONE}; {hint}"
    explain = Evaluator.explain

    def with_note(self, info):
        evaluation = explain(self, info)
        return replace(evaluation, decision=evaluation.decision.noting("a note"))

    monkeypatch.setattr(Evaluator, "explain", with_note)
    assert evaluate_here([*NODES, member], "default", "p").evaluation.decision.incomplete == f"{ALONE}; a note; {hint}"


def test_an_unknown_pod_is_an_error():
    with pytest.raises(ManifestError, match="no pending or running pod shop/p"):
        evaluate_here(NODES, "shop", "p")
