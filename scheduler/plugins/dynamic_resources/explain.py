"""The explanations of the DynamicResources plugin."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import numpy as np

from scheduler.devices.barriers import NODE_FEATURE
from scheduler.devices.requests import ALL, Cause
from scheduler.framework.explain.interface import FilterExplainer, ScoreExplainer
from scheduler.framework.explain.wording import Words, count, have, listed
from scheduler.plugins.dynamic_resources import wording
from scheduler.plugins.dynamic_resources.analysis import evaluation_of, shortages
from scheduler.plugins.dynamic_resources.causes import causes_of
from scheduler.plugins.dynamic_resources.evaluation import Verdict
from scheduler.plugins.dynamic_resources.new_node import devices_of_copy
from scheduler.plugins.dynamic_resources.releases import released_by
from scheduler.plugins.dynamic_resources.suggest import options
from scheduler.plugins.dynamic_resources.unmatched import unmatched_selectors

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from scheduler.api.node import Node
    from scheduler.cache.pods import PodInfo
    from scheduler.devices.pools import PoolView
    from scheduler.framework.explain.interface import ScorePair, Why
    from scheduler.framework.explain.suggestion import Option
    from scheduler.framework.explain.survey import Rows, Survey
    from scheduler.framework.status import Status
    from scheduler.plugins.dynamic_resources.analysis import Shortage, Shortfall

_DETAILED_NODES: Final = 4
_SUMMARIES: Final = {
    None: "too few devices for {}",
    Cause.SELECTOR: "too few devices that match the selectors of {}",
    Cause.CAPACITY: "too little device capacity for {}",
    Cause.TAINT: "tainted devices for {}",
    Cause.IN_USE: "too few free devices for {}",
    Cause.TAKEN: "too few devices left for {}",
    Cause.COUNTER: "too little of a shared counter for {}",
    Cause.CONSTRAINT: "no devices that meet the constraints of {}",
    Cause.NODE_FEATURE: f"no declared feature {NODE_FEATURE}, which the devices for {{}} need",
}
_CONDITIONS: Final = {
    Cause.SELECTOR: "match the selectors",
    Cause.CAPACITY: "have the capacity",
    Cause.TAINT: "are untainted",
    Cause.IN_USE: "are free",
    Cause.COUNTER: "have their shared counters",
    Cause.CONSTRAINT: "meet the constraints",
    Cause.UNSUPPORTED: "depend on no unsupported field",
}


class DevicesExplainer(FilterExplainer, ScoreExplainer):
    """Says which selector, taint, capacity, counter or constraint rejects each device."""

    explain_order = 95
    ignores_other_pods = True

    def describe_rejection(self, survey: Survey, status: Status, rows: Rows) -> Iterator[tuple[Words, Rows]]:
        """Group the nodes by the request that they cannot serve, and by the main cause."""
        evaluation = evaluation_of(survey)
        if evaluation is None:
            return
        if status.reasons == evaluation.status(Verdict.ELSEWHERE).reasons:
            claims = listed(sorted(evaluation.unusable))
            yield Words(*[f"can't use the devices allocated to claim {claims}"] * 2), rows
            return
        if (pool := evaluation.unusable_pools.get(status.message)) is not None:
            yield have(f"{_pool_text(pool)} ({pool.id.name})"), rows
            return
        groups: dict[str, list[Rows]] = {}
        for shortage in shortages(survey):
            if len(own := np.intersect1d(shortage.rows, rows)):
                groups.setdefault(_summary(survey, shortage), []).append(own)
        yield from ((have(text), np.concatenate(parts)) for text, parts in groups.items())

    def unmatched(self, survey: Survey) -> Iterator[str]:
        """Show the devices' values of what a selector reads, if it matches no device."""
        return unmatched_selectors(survey)

    def facts(self, survey: Survey, why: Why) -> Iterator[str]:
        """List the rejected devices of one node for each distinct reason."""
        del why
        examples: dict[str, Shortage] = {}
        for shortage in shortages(survey):
            if shortage.unusable_pools or any(shortfall.rejected for shortfall in shortage.shortfalls):
                examples.setdefault(_summary(survey, shortage), shortage)
        for shortage in list(examples.values())[:_DETAILED_NODES]:
            node = survey.state.nodes.name(int(shortage.rows[0]))
            yield from (f"On {node}, {_details(shortfall)}" for shortfall in shortage.shortfalls)
            for pool in shortage.unusable_pools:
                yield f"On {node}, pool {pool.id.name} of {pool.id.driver} is {_state(pool)}: {pool.detail}"
        evaluation = evaluation_of(survey)
        for pool in list(evaluation.unusable_pools.values())[:_DETAILED_NODES] if evaluation is not None else ():
            yield f"Pool {pool.id.name} of {pool.id.driver} is {_state(pool)}: {pool.detail}"

    def suggest(self, survey: Survey) -> Iterator[Option]:
        """Suggest changing a claim, deleting a taint rule, or releasing devices."""
        return options(survey)

    def node_objects(self, survey: Survey, like: Node, new: Node) -> list[tuple[str, Any]]:
        """Give a new node the devices of its model and the claims of its DaemonSet pods, if the pod needs devices."""
        if evaluation_of(survey) is None:
            return []
        return list(devices_of_copy(survey.state, like.metadata.name, new.metadata.name))

    def released_objects(self, survey: Survey, pods: Sequence[PodInfo]) -> list[tuple[str, Any]]:
        """Deallocate the claims that only these pods use."""
        return released_by(survey.state, pods)

    def describe_scores(self, pair: ScorePair) -> str:
        """Say which node serves the earlier alternatives of `firstAvailable`."""
        if pair.raw[0] == pair.raw[1]:
            return ""
        better = pair.state.nodes.name(pair.rows[pair.raw[1] > pair.raw[0]])
        return f"{better} has devices for earlier alternatives in firstAvailable"


def _summary(survey: Survey, shortage: Shortage) -> str:
    first = shortage.shortfalls[0]
    request = wording.request_text(first.request)
    if len(shortage.shortfalls) > 1:
        name = first.request.name.partition("/")[0]
        return f"devices for no alternative of request {name} of claim {first.request.claim.metadata.name}"
    causes = causes_of(survey, shortage)
    if not causes and shortage.unusable_pools:
        return _pool_text(shortage.unusable_pools[0])
    if causes == (Cause.UNSUPPORTED,):
        fields = {str(subject) for cause, subject in first.rejected.values() if cause is Cause.UNSUPPORTED}
        return f"devices that depend on {listed(sorted(fields))} for {request}"
    if not causes and not first.relevant:
        return f"no devices of class {first.request.spec.device_class_name}"
    if len(causes) > 1:
        return f"too few devices that {listed([_CONDITIONS[cause] for cause in causes])} for {request}"
    if causes == (Cause.CONSTRAINT,):  # A constraint spans requests, so the one that fails first is arbitrary.
        request = f"claim {first.request.claim.metadata.name}"
    return _SUMMARIES[next(iter(causes), None)].format(request)


def _pool_text(pool: PoolView) -> str:
    return f"a resource pool that {f'uses {pool.unsupported.name}' if pool.unsupported else f'is {pool.state}'}"


def _state(pool: PoolView) -> str:
    return pool.state if pool.unsupported is None else "not used"


def _details(shortfall: Shortfall) -> str:
    request = shortfall.request
    names: dict[str, list[str]] = {}
    rejected = shortfall.rejected.items()
    of_class = [(entry, rejection) for entry, rejection in rejected if rejection.cause is not Cause.CLASS_SELECTOR]
    # Devices of other classes, such as a node's NICs for a GPU request, matter only if the class has none here.
    for entry, rejection in of_class if of_class or shortfall.usable else rejected:
        names.setdefault(wording.rejection_text(request, entry, rejection), []).append(entry.device.name)
    needs = "all matching devices" if request.spec.allocation_mode == ALL else count(shortfall.needed, "device")
    reasons = [f"{listed(devices)} {'is' if len(devices) == 1 else 'are'} {text}" for text, devices in names.items()]
    if not reasons or 0 < shortfall.relevant < shortfall.needed:
        reasons.insert(0, f"the node has {shortfall.relevant}")
    return f"{wording.request_text(request)} needs {needs}: {'; '.join(reasons)}"
