"""Computes explanations and suggestions for the pods that a simulation left pending."""

from __future__ import annotations

import re
import shlex
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.owners import controller_of
from scheduler.explain.whynot import explain
from scheduler.framework.names import GANG_SCHEDULING

if TYPE_CHECKING:
    from collections.abc import Hashable, Iterable

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.explain.views import Help, WhyNot
    from scheduler.simulate.decisions import PodDecision

_MAX_EXPLANATIONS: Final = 100
_WORK_BUDGET: Final = 50_000
"""The limit on explanations times nodes, which bounds the run time. `_MIN_EXPLANATIONS` are always allowed."""
_MIN_EXPLANATIONS: Final = 5
_NAME: Final = re.compile(r"[a-z0-9][a-z0-9.-]*")


def with_reasons(scheduler: Scheduler, decisions: Iterable[PodDecision]) -> list[PodDecision]:
    """Return the decisions, adding explanations and suggestions for pending pods based on the final state.

    Equivalent pods share one explanation, computed once.
    """
    limit = min(_MAX_EXPLANATIONS, max(_MIN_EXPLANATIONS, _WORK_BUDGET // max(len(scheduler.state.nodes), 1)))
    known: dict[Hashable, tuple[str, WhyNot | None]] = {}
    explained = []
    for decision in decisions:
        pod = _pending(scheduler, decision)
        if pod is None:
            explained.append(decision)
            continue
        key = _equivalence_key(scheduler, pod)
        if key not in known and len(known) < limit:
            known[key] = pod.name, explain(scheduler.state, scheduler.profiles[pod.scheduler_name], pod)
        name, answer = known.get(key, ("", None))
        if answer is not None:
            helps = tuple(_retargeted(one, name, pod) for one in answer.helps)
            rest = answer.sentence.removeprefix(name).replace(f" {pod.namespace}/{name} ", f" {pod.key} ")
            answer = replace(answer, helps=helps, sentence=pod.name + rest)
        explained.append(replace(decision, why_not=answer))
    return explained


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
    return shape, pod.namespace, pod.scheduler_name, pod.priority, pod.preemption_policy, pod.gates, pod.group, own


def _pending(scheduler: Scheduler, decision: PodDecision) -> PodInfo | None:
    if decision.node is not None:
        return None
    namespace, _, name = decision.pod.partition("/")
    entry = scheduler.queue.get(namespace, name)
    if entry is None or entry.rejectors == {GANG_SCHEDULING}:  # Its message is about the group, not about nodes.
        return None
    return entry.pod
