"""Computes explanations and suggestions for the pods that a simulation left pending."""

from __future__ import annotations

import re
import shlex
from itertools import islice
from typing import TYPE_CHECKING, Final, NamedTuple

import msgspec
from msgspec.structs import replace

from scheduler.api.owners import controller_of
from scheduler.explain.groups import gang_explainers
from scheduler.explain.views import WhyNot
from scheduler.explain.whynot import explain
from scheduler.framework.explain.removal import application_of
from scheduler.simulate.advice.confirmation import Confirmation

if TYPE_CHECKING:
    from collections.abc import Hashable, Iterable

    from scheduler.cache.pods import PodInfo
    from scheduler.client.memory import MemoryCluster
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.explain.views import Help
    from scheduler.simulate.advice.reruns import Reruns
    from scheduler.simulate.decisions import PodDecision

_MAX_EXPLANATIONS: Final = 100
_WORK_BUDGET: Final = 50_000
"""The limit on explanations times nodes, which bounds the run time. `_MIN_EXPLANATIONS` are always allowed."""
_MIN_EXPLANATIONS: Final = 5
_MAX_REPEATED: Final = 20
"""The most explanations for pods that the suggestions of an equivalent pod do not place."""
_NAME: Final = re.compile(r"[a-z0-9][a-z0-9.-]*")


class _Explained(NamedTuple):
    """The explanation of one pod, and the confirmation of its suggestions if there were reruns."""

    pod: PodInfo
    answer: WhyNot | None
    confirmation: Confirmation | None = None

    def holds_for(self, pod: PodInfo) -> bool:
        return self.confirmation is None or self.confirmation.holds_for(pod)


def with_reasons(
    scheduler: Scheduler,
    decisions: Iterable[PodDecision],
    reruns: Reruns | None = None,
    cluster: MemoryCluster | None = None,
) -> list[PodDecision]:
    """Return the decisions, adding explanations and suggestions for pending pods based on the final state.

    With `reruns` and the simulation's `cluster`, another simulation verifies each suggestion. Equivalent pods share an
    explanation, as long as its suggestions place them too.
    """
    limit = min(_MAX_EXPLANATIONS, max(_MIN_EXPLANATIONS, _WORK_BUDGET // max(len(scheduler.state.nodes), 1)))
    decisions = list(decisions)
    classes: dict[Hashable, list[PodInfo]] = {}
    explainers = gang_explainers(scheduler)
    for pod in filter(None, (_pending(scheduler, decision) for decision in decisions)):
        if not any(gangs.explains(pod) for gangs in explainers):  # Members are explained in `pending_gangs`.
            classes.setdefault(_equivalence_key(scheduler, pod), []).append(pod)

    def explained(pod: PodInfo, alike: list[PodInfo]) -> _Explained:
        state, profile = scheduler.state, scheduler.profiles[pod.scheduler_name]
        confirm = None if reruns is None or cluster is None else Confirmation(reruns, cluster, state, pod, alike)
        return _Explained(pod, explain(state, profile, pod, confirm=confirm, pending=scheduler.unscheduled), confirm)

    # Every class gets an explanation before any gets a second one, since the reruns are limited.
    firsts = [(pods, explained(pods[0], pods)) for pods in islice(classes.values(), limit)]
    spare = min(limit, _MAX_REPEATED)
    answers: dict[str, WhyNot | None] = {}
    for pods, latest in firsts:
        for position, pod in enumerate(pods):
            if spare and not latest.holds_for(pod):
                spare, latest = spare - 1, explained(pod, pods[position:])
            answers[pod.key] = _adapted(latest, pod)
    return [replace(one, why_not=answers[one.pod]) if one.pod in answers else one for one in decisions]


def _adapted(explained: _Explained, pod: PodInfo) -> WhyNot | None:
    """Return an explanation with the names of an equivalent pod and of its claims."""
    answer, name = explained.answer, explained.pod.name
    if answer is None:
        return None
    if explained.confirmation is not None:
        answer = explained.confirmation.annotated(answer, pod)
    for entry, old in explained.pod.claim_names.items():
        if old and (new := pod.claim_names.get(entry)) and new != old and _NAME.fullmatch(old + new):
            answer = msgspec.json.decode(msgspec.json.encode(answer).replace(old.encode(), new.encode()), type=WhyNot)
    rest = answer.sentence.removeprefix(name).replace(f" {pod.namespace}/{name} ", f" {pod.key} ")
    return replace(answer, helps=tuple(_retargeted(one, name, pod) for one in answer.helps), sentence=pod.name + rest)


def _retargeted(suggestion: Help, explained: str, pod: PodInfo) -> Help:
    """Point the commands for the pod named `explained` at an equivalent pod.

    A controller's pod gets none of them, because its name may exist only in the simulation.
    """
    old, new = (f" pod {shlex.quote(name)} " for name in (explained, pod.name))
    lines = [f"{line} " for line in suggestion.commands]
    if not any(old in line for line in lines):
        return suggestion
    if controller_of(pod.shape.pod.metadata) or not (_NAME.fullmatch(explained) and _NAME.fullmatch(pod.name)):
        return replace(suggestion, commands=())
    return replace(suggestion, commands=tuple(line.replace(old, new, 1).rstrip() for line in lines))


def _equivalence_key(scheduler: Scheduler, pod: PodInfo) -> Hashable:
    """Return a key shared by pods with the same explanation. A nominated pod has a unique key."""
    nominated = pod.nominated_node_name or scheduler.state.nominations.node_of(pod.uid)
    own = pod.uid if nominated else ""
    shape = scheduler.profiles[pod.scheduler_name].filtered_as(pod.shape)
    owner = pod.namespace, application_of(pod)
    return shape, owner, pod.scheduler_name, pod.priority, pod.preemption_policy, pod.gates, pod.group, own


def _pending(scheduler: Scheduler, decision: PodDecision) -> PodInfo | None:
    if decision.node is not None:
        return None
    namespace, _, name = decision.pod.partition("/")
    entry = scheduler.queue.get(namespace, name)
    return None if entry is None else entry.pod
