"""Examines the member that found no node, in the state in which the members before it have theirs."""

from __future__ import annotations

from contextlib import contextmanager
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from scheduler.concurrency.suspension import checkpoint
from scheduler.cycle.group.transaction import Workspace
from scheduler.cycle.group.verify import filter_node
from scheduler.explain.evaluate import MAX_CONSTRAINTS, count_constraints
from scheduler.explain.whynot.nearest import nearest_miss
from scheduler.explain.whynot.reasons import groups_of, sentence
from scheduler.explain.whynot.verifier import Verifier
from scheduler.framework.cycle import Cycle
from scheduler.framework.explain.explainers import checked, collect
from scheduler.framework.explain.interface import ConstraintExplainer, FilterExplainer
from scheduler.framework.explain.survey import Survey
from scheduler.framework.explain.wording import count
from scheduler.framework.status import PluginError

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.cycle.group.transaction import Transaction
    from scheduler.framework.explain.survey import Mask
    from scheduler.framework.runtime.profile import Profile


class Misfit(NamedTuple):
    """The first member that found no room, and the nodes of the members that did.

    `pending` are the members that are not bound. `requests` are the member's amounts, and `demand` is the number of
    waiting pods that may take new nodes. `domain` is the value of `topology_key` in which the members were tried, or
    None for all nodes; `nodes` names its nodes if no label selects them. `daemons` are pending DaemonSet pods with
    their nodes' names, which show what a new node would get.
    """

    pod: PodInfo
    pending: Sequence[PodInfo]
    peers: Sequence[tuple[PodInfo, str]]
    requests: Mapping[str, int]
    demand: int
    topology_key: str = ""
    domain: str | None = None
    daemons: Sequence[PodInfo] = ()
    nodes: Collection[str] = ()


class _DomainSurvey(Survey):
    """A survey in which only the nodes of a mask exist."""

    def __init__(self, state: ClusterState, profile: Profile, pod: PodInfo, within: Mask) -> None:
        self._within = within
        super().__init__(state, profile, pod)

    def _allowed(self) -> Mask:
        self.live = self.live & self._within
        self.cycle.within = self._within
        named = super()._allowed()
        return self._within if named is None else named & self._within


def filtered(state: ClusterState, profile: Profile, pod: PodInfo, node: str) -> Cycle | None:
    """Return a cycle in which a pod without a node has passed the filters on this one, or None if it does not."""
    checkpoint()
    cycle = Cycle(pod, state, profile.name)
    try:
        return None if state.pods.get(pod.uid) is not None or filter_node(profile, cycle, node) else cycle
    except PluginError:
        return None


def occupy(transaction: Transaction, state: ClusterState, profile: Profile, pod: PodInfo, node: str) -> bool:
    """Place a pod on a node with its devices and volumes, if it still passes the filters. Return whether it did."""
    cycle = filtered(state, profile, pod, node)
    return cycle is not None and transaction.allocate(cycle, node) is None


@contextmanager
def running(state: ClusterState, pods: Iterable[PodInfo]) -> Iterator[None]:
    """Temporarily count pods on the nodes that they name, whether or not they fit."""
    with state.what_if() as trial:
        for pod in pods:
            if pod.node_name in state.nodes and state.pods.get(pod.uid) is None:
                trial.add(pod, pod.node_name)
        yield


@contextmanager
def surveyed(
    state: ClusterState, profile: Profile, misfit: Misfit, ahead: Sequence[tuple[PodInfo, str]] = ()
) -> Iterator[tuple[Verifier, Survey]]:
    """Temporarily place the pods `ahead` and the peers. Yield the misfit's verifier and its survey of the domain."""
    verifier = Verifier(state, profile, misfit.pod)
    with Workspace(state, verifier.profile, hide_nominations=False) as workspace:
        transaction = workspace.begin()
        for pod, node in (*ahead, *misfit.peers):
            occupy(transaction, state, verifier.profile, pod, node)
        if misfit.domain is None:
            yield verifier, verifier.survey()
            return
        survey = _DomainSurvey(state, verifier.profile, misfit.pod, _domain_mask(state, misfit))
        survey.errors = verifier.errors
        survey.refine()
        yield verifier, survey


def _domain_mask(state: ClusterState, misfit: Misfit) -> Mask:
    table = state.nodes
    if misfit.nodes:
        return np.isin(np.arange(table.size), [table.rows[name] for name in misfit.nodes if name in table.rows])
    column = table.labels(misfit.topology_key)
    ids = [index for index, value in enumerate(column.values) if value == misfit.domain]
    return np.isin(column.ids[: table.size], ids)


def misfit_facts(
    state: ClusterState, profile: Profile, misfit: Misfit, ahead: Sequence[tuple[PodInfo, str]] = ()
) -> tuple[str, ...]:
    """Return why the misfit fits nowhere beside its peers, in sentences. Return none if the filters accept it."""
    if count_constraints(misfit.pod) > MAX_CONSTRAINTS:
        return ()
    with surveyed(state, profile, misfit, ahead) as (_, survey):
        if survey.fits.any():
            return ()
        setting = [] if misfit.domain is None else [f"in {misfit.topology_key}={misfit.domain}"]
        setting += [f"beside {count(len(misfit.peers), 'other member')}"] if misfit.peers else []
        summary = ", ".join([*setting, sentence(survey, groups_of(survey), misfit.pod.name)])
        summary = summary[0].upper() + summary[1:] if setting else summary
        nearest = nearest_miss(survey)
        constraints = collect(survey, ConstraintExplainer, lambda one: one.constraints(survey, _no_reason))
        facts = collect(survey, FilterExplainer, lambda one: _texts(one.facts(survey, _no_reason)))
        unmatched = collect(survey, FilterExplainer, lambda one: _texts(one.unmatched(survey)))
        return (
            summary,
            *unmatched,
            *([nearest.sentence] if nearest else ()),
            *(one.sentence for one in constraints),
            *facts,
        )


def _no_reason(_rows: list[int]) -> str:
    return ""


def _texts(facts: Iterable[str]) -> list[str]:
    return [facts] if isinstance(facts, str) else [checked(fact, str) for fact in facts]
