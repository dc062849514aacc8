"""Dry-runs the preemption plugin to report candidate nodes and victims, or why preemption would not help."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.api.times import format_time
from scheduler.framework import names
from scheduler.framework.explain.interface import PreemptionExplainer
from scheduler.framework.explain.preemption_views import Preemption, PreemptionCandidate, PreemptionRefusal, Victim
from scheduler.framework.explain.wording import count, listed
from scheduler.framework.preemption_guards import set_scope
from scheduler.plugins.defaultpreemption.backoff import BACKING_OFF
from scheduler.plugins.defaultpreemption.eligibility import NEVER, VICTIM_TERMINATING
from scheduler.plugins.defaultpreemption.messages import NO_VICTIMS, NOT_HELPFUL
from scheduler.plugins.defaultpreemption.preemptor import Preemptor

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.interface import Eviction
    from scheduler.framework.runtime.profile import Profile
    from scheduler.framework.status import Status
    from scheduler.plugins.defaultpreemption.choice import Cost
    from scheduler.plugins.defaultpreemption.preview import PreemptionPreview

SHOWN: Final = 20
"""Candidates that are listed at most."""


class DefaultPreemptionExplainer(PreemptionExplainer):
    """Explains preemption."""

    def dry_run(self, profile: Profile, cycle: Cycle) -> Preemption | None:
        """Return the candidates and their victims, or why there are none. Plugins are asked until one helps."""
        plugins = _preemptors(profile)
        if not plugins or cycle.rejections is None:
            return None
        silent = {names.DYNAMIC_RESOURCES, *(one.name for one in plugins)}  # the device plugin evicts nothing
        others = tuple(one.name for one in profile.post_filter if one.name not in silent)
        failure = _failure_before(plugins[0], profile, cycle)
        if failure is not None:
            return Preemption(helps=False, sentence=_not_reached(failure), message=failure.message, not_asked=others)
        set_scope(cycle, profile.post_filter, profile.filter)
        for plugin in plugins:
            found = plugin.preview(cycle, cycle.rejections)
            if found.candidates or found.errors:
                break
        victims = plugin.describe_victims(cycle) if found.refused else ""
        if not found.candidates:
            return Preemption(
                helps=False,
                sentence=_no_help(cycle, found, victims),
                message=found.message,
                refused=tuple(_refused(cycle, found, victims)),
                might_help=found.might_help,
                tried=found.tried,
                not_asked=others,
            )
        best = found.candidates[0][0]
        ties = [eviction for cost, eviction in found.candidates if cost == best]
        return Preemption(
            helps=True,
            sentence=_help(found, ties),
            message=found.message,
            node=ties[0].node if len(ties) == 1 else "",
            ties=tuple(eviction.node for eviction in ties) if len(ties) > 1 else (),
            candidates=tuple(_candidate(best, cost, one, found) for cost, one in found.candidates[:SHOWN]),
            candidate_count=len(found.candidates),
            refused=tuple(_refused(cycle, found, victims)),
            might_help=found.might_help,
            tried=found.tried,
            not_asked=others,
        )

    def priority_needed(self, profile: Profile, cycle: Cycle, victims: Sequence[PodInfo]) -> int | None:
        """Return the lowest priority that any of the preempting plugins asks for."""
        needed = (plugin.lowest_priority(cycle, victims) for plugin in _preemptors(profile))
        return min((priority for priority in needed if priority is not None), default=None)


def _preemptors(profile: Profile) -> list[Preemptor]:
    return [one for one in profile.post_filter if isinstance(one, Preemptor)]


def _failure_before(plugin: Preemptor, profile: Profile, cycle: Cycle) -> Status | None:
    """Return the device plugin's failure if it runs before preemption and so prevents it.

    It fails for pods that an earlier PreFilter plugin rejected. Only then is it called, because otherwise it may
    deallocate a claim.
    """
    for one in profile.post_filter[: profile.post_filter.index(plugin)]:
        if one.name == names.DYNAMIC_RESOURCES and one.name not in cycle.data:
            status = one.post_filter(cycle).status
            return None if status.rejected else status.by(one.name)
    return None


def _not_reached(failure: Status) -> str:
    return f"Preemption is not tried: {failure.plugin}, which runs before it, fails ({failure.message})"


def _candidate(best: Cost, cost: Cost, eviction: Eviction, found: PreemptionPreview) -> PreemptionCandidate:
    worse_by, words = _worse(best, cost)
    return PreemptionCandidate(
        node=eviction.node,
        victims=tuple(_victim(pod) for pod in eviction.victims),
        pdb_violations=cost.violations,
        highest_priority=cost.highest,
        priority_sum=sum(pod.priority for pod in eviction.victims),
        started=format_time(-cost.age),
        worse_by=worse_by,
        words=words,
        cleared_nominations=found.cleared.get(eviction.node, ()),
    )


def _victim(pod: PodInfo) -> Victim:
    started = format_time(pod.start_time) if pod.start_time is not None else ""
    return Victim(pod=pod.key, priority=pod.priority, started=started, leaving=pod.terminating)


def _worse(best: Cost, cost: Cost) -> tuple[str, str]:
    """Return the name and description of the criterion on which a candidate loses, or empty strings."""
    if cost.violations != best.violations:
        return "pdbViolations", f"{_against(cost.violations)} instead of {best.violations}"
    if cost.highest != best.highest:
        return "highestPriority", f"a victim of priority {cost.highest} instead of {best.highest}"
    if cost.victims != best.victims:
        name = "victims" if cost.total == best.total else "prioritySum"
        return name, f"{count(cost.victims, 'victim')} instead of {best.victims}"
    if cost.total != best.total:
        return "prioritySum", f"a sum of victim priorities that is higher by {cost.total - best.total}"
    if cost.age != best.age:
        return "startTime", "its most important victim has been running longer"
    return "", ""


def _against(violations: int) -> str:
    return f"{count(violations, 'victim')} violating a PodDisruptionBudget"


def _help(found: PreemptionPreview, ties: Sequence[Eviction]) -> str:
    first = ties[0]
    text = f"Preemption would help now: it would {_victims(first)}"
    if first.violations:
        text += f", {_against(first.violations)}"
    if len(ties) > 1:
        others = listed([tie.node for tie in ties[1:]], word="or")
        text += f", or make room on {others} at the same cost, chosen at random"
    if found.tried < found.might_help:
        text += f" (sampled {found.tried} of {found.might_help} nodes; a real attempt may sample other nodes)"
    return text


def _victims(eviction: Eviction) -> str:
    pods = eviction.victims
    if all(pod.terminating for pod in pods):
        return f"wait for {listed([pod.key for pod in pods])} to leave {eviction.node}"
    priorities = sorted({pod.priority for pod in pods})
    of = f"priority {priorities[0]}" if len(priorities) == 1 else f"priorities up to {priorities[-1]}"
    return f"evict {listed([pod.key for pod in pods])} ({of}) from {eviction.node}"


def _no_help(cycle: Cycle, found: PreemptionPreview, victims: str = "") -> str:
    if found.ineligible == NEVER:
        return "Preemption is disabled for this pod: its preemptionPolicy is Never"
    if found.ineligible == BACKING_OFF:
        return f"Preemption is {BACKING_OFF.removesuffix('.')}"
    if found.ineligible == VICTIM_TERMINATING:
        return f"Preemption is waiting: a preempted pod is still terminating on {cycle.pod.nominated_node_name}"
    if found.ineligible:
        return f"Preemption is not tried: {found.ineligible.removesuffix('.')}"
    if found.errors:
        return f"Preemption would fail: {found.errors[0]}"
    return "Preemption would not help: " + "; ".join(refusal.words for refusal in _refused(cycle, found, victims))


def _refused(cycle: Cycle, found: PreemptionPreview, victims: str) -> Iterator[PreemptionRefusal]:
    """Yield the reasons why preemption fails, the most common first and unresolvable nodes last."""
    if found.ineligible:
        return
    for status, nodes in sorted(found.refused.items(), key=lambda one: (-one[1], one[0].message)):
        one = nodes == 1
        if status.message == NO_VICTIMS:
            words = f"{count(nodes, 'node')} {'has' if one else 'have'} no {victims}"
        else:
            words = f"{count(nodes, 'node')} would reject it even after evictions: {status.message}"
        yield PreemptionRefusal(reason=status.message, nodes=nodes, words=words)
    beyond = len(cycle.state.nodes) - found.might_help
    if beyond:
        words = f"{count(beyond, 'node')} {'rejects' if beyond == 1 else 'reject'} it for reasons eviction cannot fix"
        yield PreemptionRefusal(reason=NOT_HELPFUL, nodes=beyond, words=words)
