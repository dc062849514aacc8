"""Explanations and suggestions for pending pods, computed once for equivalent pods."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING

import pytest
from msgspec.structs import replace

from scheduler.simulate import pending
from scheduler.simulate.pending import with_reasons
from tests.builders import node, pod
from tests.simulate.simulating import simulation

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.cycle.scheduler import Scheduler
    from scheduler.simulate.decisions import PodDecision
    from tests.builders import NodeBuilder, PodBuilder


def decided(*items: NodeBuilder | PodBuilder) -> tuple[Scheduler, Sequence[PodDecision]]:
    """Run a simulation, and return its scheduler and the final decisions without explanations."""
    made = simulation(*items)
    decisions = asyncio.run(made.run())
    return made.scheduler, decisions


def explained(*items: NodeBuilder | PodBuilder) -> dict[str, PodDecision]:
    """Return the decisions with their explanations, by pod name."""
    return {decision.pod.partition("/")[2]: decision for decision in with_reasons(*decided(*items))}


def small(name: str) -> NodeBuilder:
    return node(name).capacity(cpu="2")


def sentence(decision: PodDecision) -> str:
    assert decision.why_not is not None
    return decision.why_not.sentence


def test_a_scheduled_pod_gets_no_explanation() -> None:
    found = explained(small("a"), pod("fits").cpu("1"), pod("big").cpu("8"))
    assert found["fits"].why_not is None
    assert sentence(found["big"]) == "big does not fit on the only node: a is too small for the pod's CPU"


def test_keeps_the_decisions_and_their_order() -> None:
    scheduler, before = decided(small("a"), pod("fits").cpu("1"), pod("big").cpu("8"))
    assert [replace(after, why_not=None) for after in with_reasons(scheduler, before)] == list(before)


def test_explains_from_the_final_state() -> None:
    """The pod was attempted while the node was empty, but its shortfall includes the pods placed later."""
    why = explained(small("a"), pod("big").cpu("3").priority(9), pod("came later").cpu("1"))["big"].why_not
    assert why is not None
    assert "2 less CPU (1 instead of 3) fits on a" in [help_.sentence for help_ in why.helps]


@pytest.fixture
def asked(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """Return a list that records the pods for which an explanation is computed."""
    pods: list[str] = []
    explain = pending.explain

    def counted(state, profile, pod, **options):
        pods.append(pod.name)
        return explain(state, profile, pod, **options)

    monkeypatch.setattr(pending, "explain", counted)
    return pods


def test_equivalent_pods_share_an_explanation_under_their_own_names(asked: list[str]) -> None:
    found = explained(small("a"), *(pod(f"web-{number}").cpu("8") for number in range(3)))
    assert asked == ["web-0"]
    assert [sentence(found[f"web-{number}"]) for number in range(3)] == [
        f"web-{number} does not fit on the only node: a is too small for the pod's CPU" for number in range(3)
    ]


def test_a_gated_pods_explanation_has_its_own_name() -> None:
    found = explained(small("a"), pod("one").gate("wait"), pod("two").gate("wait"))
    assert [sentence(found[name]) for name in ("one", "two")] == [
        f"{name} waits for its scheduling gate wait; without the gate it fits on 1 of 1 node" for name in ("one", "two")
    ]


@pytest.mark.parametrize(
    "other",
    [
        pod("other").cpu("9"),
        pod("other").cpu("8").priority(1),
        pod("other").cpu("8").set("spec.preemptionPolicy", "Never"),
        pod("other").cpu("8").namespace("elsewhere"),
    ],
)
def test_non_equivalent_pods_are_explained_separately(asked: list[str], other: PodBuilder) -> None:
    explained(small("a"), pod("one").cpu("8"), other)
    assert sorted(asked) == ["one", "other"]


def test_a_nominated_pod_is_explained_separately() -> None:
    leaving = pod("leaving").on("a").cpu("2").priority(1).terminating()
    full = pod("full").on("b").cpu("2").priority(50)
    ours = pod("awaited").cpu("2").priority(10).nominated("a"), pod("alike").cpu("2").priority(10)
    found = explained(small("a"), small("b"), leaving, full, *ours)
    awaited, alike = found["awaited"].why_not, found["alike"].why_not
    assert awaited is not None
    assert alike is not None
    assert awaited.facts == ("it is nominated to a, where default/leaving is leaving",)
    assert "it is nominated" not in str(alike.facts)


def test_a_pod_that_is_no_longer_queued_is_unchanged() -> None:
    scheduler, decisions = decided(small("a"), pod("big").cpu("8"))
    entry = scheduler.queue.get("default", "big")
    assert entry is not None
    scheduler.queue.delete(entry.pod)
    assert with_reasons(scheduler, decisions) == list(decisions)


def test_limits_the_number_of_explanations(asked: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(pending, "_WORK_BUDGET", 0)
    pods = [pod(f"kind-{number}").cpu(str(3 + number)).priority(9 - number) for number in range(7)]
    alike = pod("kind-0-too").cpu("3").priority(9)
    found = explained(small("a"), *pods, alike)
    assert asked == [f"kind-{number}" for number in range(5)]
    assert [name for name, decision in found.items() if decision.why_not is None] == ["kind-5", "kind-6"]
    assert sentence(found["kind-0-too"]).startswith("kind-0-too ")
