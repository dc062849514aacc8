"""The running scheduler says which pending pods would take the room that a suggestion makes."""

from __future__ import annotations

import pytest

from scheduler.explain.evaluate import Evaluator
from tests.builders import PodBuilder, node, pod
from tests.simulate.simulating import simulation


def first_suggestion(*pods: PodBuilder) -> str:
    made = simulation(node("a").capacity(cpu="2").unschedulable(), *pods)
    made.cluster.sync()
    (waiting,) = (one for one in made.scheduler.unscheduled if one.name == "p")
    answer = Evaluator(made.scheduler).explain(waiting).why_not
    assert answer is not None
    return answer.helps[0].sentence


def test_a_pod_of_higher_priority_takes_the_room() -> None:
    sentence = first_suggestion(pod("p").cpu("2"), pod("urgent").cpu("1").priority(5))
    assert sentence == "uncordoning a, unless default/urgent takes the room first"


def test_older_pods_take_it_together() -> None:
    sentence = first_suggestion(pod("x").cpu("1"), pod("y").cpu("1"), pod("p").cpu("1"))
    assert sentence == "uncordoning a, unless default/x and default/y take the room first"


@pytest.mark.parametrize(
    "other",
    [pod("o").cpu("1"), pod("o").cpu("3"), pod("o").cpu("2").priority(-1), pod("o").cpu("2").gate("wait")],
    ids=["leaves room", "does not fit", "is behind", "is gated"],
)
def test_other_pods_are_not_named(other: PodBuilder) -> None:
    assert first_suggestion(other, pod("p").cpu("1")) == "uncordoning a"
