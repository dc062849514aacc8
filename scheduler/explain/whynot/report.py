"""Assembles a `WhyNot` explanation step by step."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np
from msgspec.structs import replace

from scheduler.explain.steps import in_one_go
from scheduler.explain.views import Help, Rejected, WhyNot
from scheduler.explain.whynot.nearest import nearest_miss
from scheduler.explain.whynot.reasons import groups_of, sentence, views
from scheduler.explain.whynot.rivals import rivals_of, takers
from scheduler.explain.whynot.search import Found, search
from scheduler.explain.whynot.verifier import Verifier
from scheduler.explain.whynot.words import words_of
from scheduler.framework.explain.explainers import checked, collect, filter_explainers, isolated
from scheduler.framework.explain.filter_views import AffinityArithmetic, SpreadArithmetic
from scheduler.framework.explain.interface import ConstraintExplainer, FilterExplainer, Why
from scheduler.framework.explain.kubectl import patch
from scheduler.framework.explain.suggestion import Suggestion, both
from scheduler.framework.explain.wording import count, listed
from scheduler.framework.per_node import NodeFilterPlugin
from scheduler.framework.runtime.filtering import competing_nominations, filter_row

if TYPE_CHECKING:
    from collections.abc import Generator, Iterable, Sequence

    from scheduler.api.objects import Pod
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.explain.whynot.verifier import Confirm
    from scheduler.framework.explain.survey import Survey
    from scheduler.framework.runtime.profile import Profile

_MAX_SUGGESTIONS = 6
_MAX_NODES = 50
_MAX_RESERVED = 3


def explain(
    state: ClusterState,
    profile: Profile,
    pod: PodInfo,
    *,
    shown: int = _MAX_SUGGESTIONS,
    confirm: Confirm | None = None,
    pending: Iterable[PodInfo] = (),
) -> WhyNot | None:
    """Run `why_not` to completion. Return None if the pod fits a node and nothing holds it back."""
    return in_one_go(why_not(state, profile, pod, shown=shown, confirm=confirm, pending=pending))


def why_not(
    state: ClusterState,
    profile: Profile,
    pod: PodInfo,
    *,
    shown: int = _MAX_SUGGESTIONS,
    confirm: Confirm | None = None,
    pending: Iterable[PodInfo] = (),
) -> Generator[None, None, WhyNot | None]:
    """Compute the explanation in steps, between which the state may change, with at most `shown` suggestions.

    A gated pod is evaluated without its gates, and every suggestion includes removing them.
    See `Verifier` for `confirm`. A suggestion names the pods in `pending` that would take its room first.
    """
    verifier = Verifier(state, profile, pod, confirm)
    survey = verifier.survey()
    if survey.fits.any() and not pod.gates:
        return _explain_permit_wait(survey)
    groups = groups_of(survey)
    summary, rejected, nearest = (
        sentence(survey, groups, "it" if pod.gates else pod.name),
        views(survey, groups),
        nearest_miss(survey),
    )
    why = _main_reason_finder(survey)
    constraints = collect(survey, ConstraintExplainer, lambda one: one.constraints(survey, why))
    facts = (
        *_nominated(survey),
        *_reserved(survey),
        *collect(survey, FilterExplainer, lambda one: _sentences(one.facts(survey, why))),
    )
    unmatched = collect(survey, FilterExplainer, lambda one: _sentences(one.unmatched(survey)))
    fits = survey.names
    yield
    if fits:
        return _explain_gated(verifier, fits, rejected)
    found = yield from search(verifier, shown)
    if pod.gates:
        summary = f"{_waiting(pod)} {summary}"
        found = [Found(both(ungated(pod), one.change), one.nodes, one.opens) for one in found]
    helps = yield from _with_takers(verifier, found, pending)
    return WhyNot(
        sentence=summary,
        unmatched=tuple(unmatched),
        rejected=rejected,
        nearest=nearest,
        spread=tuple(one for one in constraints if isinstance(one, SpreadArithmetic)),
        affinity=tuple(one for one in constraints if isinstance(one, AffinityArithmetic)),
        facts=facts,
        helps=helps,
        tried=verifier.tried,
        not_tried=(*_not_tried(verifier.profile), *verifier.errors.values()),
    )


def _with_takers(
    verifier: Verifier, found: Sequence[Found], pending: Iterable[PodInfo]
) -> Generator[None, None, tuple[Help, ...]]:
    """Return the suggestions' views. Those that no simulation has confirmed name the pods that may take their room."""
    helps = [one.help() for one in found]
    unconfirmed = [index for index, one in enumerate(helps) if not one.simulated]
    rivals = rivals_of(verifier.pod, pending) if unconfirmed else ()
    for index in unconfirmed if rivals else ():
        yield
        with isolated(verifier.errors, *found[index].change.sources):
            if keys := [pod.key for pod in takers(verifier, found[index].change, rivals)]:
                condition = f"unless {listed(keys)} take{'s' if len(keys) == 1 else ''} the room first"
                helps[index] = replace(helps[index], sentence=f"{helps[index].sentence}, {condition}")
    return tuple(helps)


def _explain_permit_wait(survey: Survey) -> WhyNot | None:
    """Say why a Permit plugin would hold back a pod that fits, or return None."""
    for plugin in survey.profile.permit:
        with isolated(survey.errors, plugin.name):
            if reason := checked(plugin.describe_wait(survey.pod), str):
                nodes = count(int(survey.fits.sum()), "node")
                return WhyNot(sentence=f"{survey.pod.name} fits on {nodes}, but {reason}")
    return None


def _sentences(facts: Iterable[str]) -> list[str]:
    return [facts] if isinstance(facts, str) else [checked(fact, str) for fact in facts]


def _nominated(survey: Survey) -> list[str]:
    """Describe the pod's nominated node and the pods terminating there."""
    pod, state = survey.pod, survey.state
    node = pod.nominated_node_name or state.nominations.node_of(pod.uid)
    if node not in state.nodes:
        return []
    leaving = [other.key for other in state.pods.on_node(node) if other.terminating]
    suffix = f", where {listed(leaving)} {'is' if len(leaving) == 1 else 'are'} leaving" if leaving else ""
    return [f"it is nominated to {node}{suffix}"]


def _reserved(survey: Survey) -> list[str]:
    """Describe the nodes that would fit but for nominated pods of equal or higher priority."""
    facts: list[str] = []
    cycle, nodes = survey.cycle, survey.state.nodes
    for name in sorted(survey.state.nominations.nodes())[:_MAX_NODES] if survey.refusal is None else ():
        nominated = [f"{pod.key} (priority {pod.priority})" for pod in competing_nominations(cycle, name)]
        row = nodes.rows.get(name)
        if nominated and row is not None and not survey.fits[row] and filter_row(cycle, cycle.filters, row) is None:
            verb = "is" if len(nominated) == 1 else "are"
            facts.append(f"{name} is reserved for {listed(nominated)}, which {verb} nominated to it")
    return facts[:_MAX_RESERVED]


def _main_reason_finder(survey: Survey) -> Why:
    """Return a function that gives the most common primary reason why some rows are rejected."""
    secondary = {name for name, one in filter_explainers(survey, FilterExplainer).items() if one.secondary_reason}

    def why(rows: list[int]) -> str:
        counts: dict[str, int] = {}
        for row in rows[:_MAX_NODES]:
            others = [s for s in survey.statuses(row) if s.plugin not in secondary]
            if others:
                words, _ = next(iter(words_of(survey, others[0], np.array([row]))))
                text = words.one if len(rows) == 1 else words.many
                counts[text] = counts.get(text, 0) + 1
        return max(counts, key=lambda text: counts[text]) if counts else ""

    return why


def _gates(pod: PodInfo) -> str:
    return f"scheduling gate{'' if len(pod.gates) == 1 else 's'} {listed(pod.gates)}"


def _waiting(pod: PodInfo) -> str:
    return f"{pod.name} waits for its {_gates(pod)}; without {'the gate' if len(pod.gates) == 1 else 'the gates'}"


def _explain_gated(verifier: Verifier, fits: list[str], rejected: tuple[Rejected, ...]) -> WhyNot:
    """Return the explanation for a pod that is blocked only by its gates."""
    pod, total = verifier.pod, len(verifier.state.nodes)
    summary = f"{_waiting(pod)} it fits on {len(fits)} of {count(total, 'node')}"
    change = verifier.confirm(ungated(pod), fits)
    helps = () if change is None else (Found(change, fits, len(fits)).help(),)
    return WhyNot(sentence=summary, rejected=rejected, helps=helps, tried=1, not_tried=tuple(verifier.errors.values()))


def ungated(pod: PodInfo) -> Suggestion:
    """Return the suggestion to remove a pod's scheduling gates."""

    def edit(pod: Pod) -> Pod:
        return replace(pod, spec=replace(pod.spec, scheduling_gates=()))

    return Suggestion(
        kind="removeGates",
        details={"gates": ",".join(pod.gates)},
        cost=0,
        what=lambda _: f"removing the {_gates(pod)}",
        pod=edit,
        kubectl=[patch("pod", pod.name, {"spec": {"schedulingGates": None}}, namespace=pod.namespace)],
    )


def _not_tried(profile: Profile) -> list[str]:
    notes = []
    if profile.extenders:
        notes.append("extenders were not called: they may reject what is listed here")
    per_node = [plugin.name for plugin in profile.filter if isinstance(plugin, NodeFilterPlugin)]
    if per_node:
        what = "is a per-node plugin" if len(per_node) == 1 else "are per-node plugins"
        notes.append(f"{listed(per_node)} {what} and ran only where all other filters pass")
    return notes
