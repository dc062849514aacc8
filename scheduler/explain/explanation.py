"""Combines a pod's recorded attempt and a fresh evaluation into one explanation, with a section for each."""

from collections.abc import Sequence
from typing import Final

from msgspec.structs import replace

from scheduler.api.objects import Pod
from scheduler.explain.journey import describe_state, history, steps
from scheduler.explain.places import ALONE, BINDING
from scheduler.explain.reported import is_yielding, report_of
from scheduler.explain.text.ages import age
from scheduler.explain.text.grid import Part, Styled
from scheduler.explain.text.groups import group_parts, placement_parts
from scheduler.explain.text.placement import chosen_node, comparisons, placement
from scheduler.explain.text.preemption import parts as preemption_parts
from scheduler.explain.text.reservations import reservation_parts
from scheduler.explain.text.unschedulable import refused
from scheduler.explain.text.whynot import parts as why_not_parts
from scheduler.explain.views import API_VERSION, Decision, Evaluation, NodeComparison, PodView, View

RECORDED: Final = "recorded"
"""The source of an explanation that a running scheduler provided."""
SIMULATED: Final = "simulated"
"""The source of an explanation that the command computed from the cluster's objects."""

_SCHEDULED: Final = "Scheduled"


class PodExplanation(View, frozen=True, kw_only=True):
    """An explanation of why a pod is on its node, or why it is pending.

    `decision` is the recorded attempt, and `evaluation` the decision that would be made now. `source` is "recorded",
    "simulated", or "reported" if only the pod itself could be read. `compared` compares the chosen node with the
    runner-up and with any requested nodes.

    Unless the pod's own scheduler answered, `scheduler` is its name, `reported` the reason that it wrote to the pod's
    status, and `assumed_profile` the profile that the evaluation used in its place.
    """

    api_version: str
    kind: str
    source: str
    time: str
    pod: PodView
    decision: Decision | None = None
    evaluation: Evaluation | None = None
    compared: tuple[NodeComparison, ...] = ()
    scheduler: str = ""
    reported: str = ""
    assumed_profile: str = ""


def explain(
    pod: PodView,
    *,
    time: str,
    decision: Decision | None = None,
    evaluation: Evaluation | None = None,
    asked: Sequence[str] = (),
    compared: Sequence[NodeComparison] = (),
    source: str = RECORDED,
) -> PodExplanation:
    """Build a pod's explanation. `compared` has the scheduler's node comparisons; if empty, they are computed here."""
    shown = decision if decision is not None else evaluation.decision if evaluation is not None else None
    return PodExplanation(
        api_version=API_VERSION,
        kind="PodExplanation",
        source=source,
        time=time,
        pod=pod,
        decision=decision,
        evaluation=evaluation,
        compared=tuple(compared) or (comparisons(shown, asked) if shown is not None else ()),
    )


def attributed(explanation: PodExplanation, pod: Pod, assumed_profile: str) -> PodExplanation:
    """Add a pod's real scheduler and its report to an explanation that this scheduler did not give."""
    name = pod.spec.scheduler_name
    view = replace(explanation.pod, profile=name, created=pod.metadata.creation_timestamp or "")
    if is_yielding(pod):
        view = replace(view, queue=BINDING)
    return replace(explanation, pod=view, scheduler=name, reported=report_of(pod), assumed_profile=assumed_profile)


def story(explanation: PodExplanation, *, asked: Sequence[str] = ()) -> list[Part]:
    """Render the explanation for a terminal."""
    pod, now = explanation.pod, explanation.time
    parts: list[Part] = []
    decision, evaluation = explanation.decision, explanation.evaluation
    placed = decision is not None and decision.summary.result == _SCHEDULED
    if explanation.scheduler:
        parts += _owner_parts(explanation)
    elif pod.yields_to or (not placed and (explanation.source == RECORDED or pod.state == _SCHEDULED)):
        parts.append(Styled(describe_state(pod, now), "bold"))
    parts += reservation_parts(pod.reservations, now)
    if decision is not None:
        parts += _recorded_parts(explanation, decision, asked)
    elif pod.placement is not None:
        parts += placement_parts(pod.placement, asked)
    elif explanation.source == RECORDED and evaluation is None:
        parts.append(Styled("no attempt is recorded"))
    if evaluation is not None:
        parts += _evaluation_parts(explanation, evaluation, asked, after="\n" if parts else "")
    parts += history(pod.history, now)
    return parts + (steps(decision.steps) if decision is not None else [])


def _owner_parts(explanation: PodExplanation) -> list[Part]:
    """Render the state of a pod whose own scheduler was not asked, and what that scheduler reports."""
    pod, name = explanation.pod, explanation.scheduler
    if pod.state == _SCHEDULED:
        return [Styled(describe_state(pod, explanation.time), "bold"), Styled(f"Its scheduler is {name}.")]
    since = f", for {age(pod.created, explanation.time)}" if pod.created else ""
    report = f"Its status says: {explanation.reported}" if explanation.reported else f"{name} has reported nothing."
    return [Styled(f"{pod.pod} is pending{since}; its scheduler is {name}", "bold"), Styled(report)]


def _assumption_parts(explanation: PodExplanation, evaluation: Evaluation) -> list[Part]:
    """Render the assumed profile, and a warning if it finds a node for a pod that is still pending."""
    if not explanation.assumed_profile:
        return []
    name = explanation.scheduler
    parts: list[Part] = [Styled(f"Assuming that {name} uses {explanation.assumed_profile}.", "dim")]
    decision = evaluation.decision
    alone = evaluation.group is None and not decision.incomplete.startswith(ALONE)
    has_node = explanation.pod.state == _SCHEDULED or explanation.pod.queue == BINDING
    if alone and not has_node and decision.summary.result == _SCHEDULED:
        doubt = "has not retried it yet, or has another profile: pass --config FILE"
        doubt = doubt if explanation.reported else "is not running, or has not tried it yet"
        parts.append(Styled(f"There is a node for it, so {name} {doubt}.", "yellow"))
    return parts


def _recorded_parts(explanation: PodExplanation, decision: Decision, asked: Sequence[str]) -> list[Part]:
    summary, now = decision.summary, explanation.time
    if summary.result == _SCHEDULED:
        parts = placement(decision, explanation.compared, asked=asked, bound=not explanation.pod.yields_to)
    else:
        when = f"Attempt {summary.attempt}" if summary.attempt else "Recorded"
        parts = [Styled(f"\n{when}, {age(summary.time, now)} ago: {summary.result}", "bold"), *refused(decision)]
    if decision.incomplete:
        parts.append(Styled(f"incomplete record: {decision.incomplete}", "yellow"))
    return parts


def _evaluation_parts(
    explanation: PodExplanation, evaluation: Evaluation, asked: Sequence[str], *, after: str
) -> list[Part]:
    recorded, fresh = explanation.decision, evaluation.decision
    simulated = explanation.source == SIMULATED
    title = "Evaluated locally, from the objects you can read" if simulated else "Fresh evaluation"
    parts: list[Part] = [Styled(f"{after}{title}", "bold"), *_assumption_parts(explanation, evaluation)]
    if evaluation.group is not None:
        return [*parts, Styled(f"{fresh.summary.message}\n"), *group_parts(evaluation.group)]
    if fresh.summary.result == _SCHEDULED and not fresh.feasible.names:  # a placed Volcano pod without a group
        return [*parts, Styled(fresh.summary.message)]
    if recorded is None and explanation.pod.state == _SCHEDULED:
        parts.append(Styled("If it were scheduled again now:"))
    if recorded is not None:
        parts.append(Styled(_describe_change(recorded, fresh)))
    if fresh.summary.result == _SCHEDULED:
        parts += why_not_parts(evaluation.why_not) if evaluation.why_not is not None else ()
        # Without a recorded decision, the explanation's comparisons are of this one, and may have the plugins' causes.
        known = {one.other: one for one in explanation.compared} if recorded is None else {}
        parts += placement(fresh, [known.get(one.other, one) for one in comparisons(fresh, asked)], asked=asked)
    elif evaluation.why_not is not None:
        parts += why_not_parts(evaluation.why_not)
    else:
        parts += refused(fresh)
    if evaluation.preemption is not None:
        parts += [Styled(""), *preemption_parts(evaluation.preemption, evaluation.time)]
    if fresh.incomplete:
        parts.append(Styled(fresh.incomplete, "yellow"))
    return parts


def _describe_change(recorded: Decision, fresh: Decision) -> str:
    """Describe how a fresh evaluation differs from the recorded attempt."""
    before, now = recorded.summary.result, fresh.summary.result
    if before == _SCHEDULED and now == _SCHEDULED:
        old_node, new_node = recorded.summary.node, chosen_node(fresh)
        return (
            "the same node would be chosen again"
            if old_node == new_node
            else f"it would go to {new_node} instead of {old_node}"
        )
    if now == _SCHEDULED and fresh.incomplete.startswith(ALONE):
        return "on its own it would find a node, but it is placed only together with its group"
    if now == _SCHEDULED:
        return "there is a node for it now: it is waiting for a retry"
    if before == _SCHEDULED:
        return "it would find no node any more"
    return (
        "still no node, for the same reasons" if _reasons(recorded) == _reasons(fresh) else _describe_new_reasons(fresh)
    )


def _describe_new_reasons(fresh: Decision) -> str:
    return f"still no node, though the reasons have changed: {fresh.summary.message}"


def _reasons(decision: Decision) -> set[tuple[str, tuple[str, ...], int]]:
    return {(group.plugin, group.reasons, len(group.nodes)) for group in decision.rejected}
