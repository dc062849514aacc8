"""Computes an upper bound on how many pods of a group could be placed after every possible eviction.

Pods of one template are placed one by one with the filters, without the other templates. Resources then limit what the
templates can have together. What cannot be decided that way is assumed to fit, so a group that can fit is not refused.
"""

from __future__ import annotations

from bisect import bisect_right
from contextlib import contextmanager
from functools import partial
from itertools import accumulate
from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np
import numpy.typing as npt
from msgspec.structs import replace

from scheduler.cache.nodes import NodeView
from scheduler.concurrency.suspension import checkpoint
from scheduler.framework import names
from scheduler.framework.cycle import Cycle
from scheduler.framework.interface import PreFilterPlugin, ReservePlugin
from scheduler.framework.preemption_guards import guards_of, scope_of
from scheduler.framework.runtime.batch_filter import PodDependence, pod_dependence
from scheduler.framework.status import Status
from scheduler.plugins.defaultpreemption.preemptor import Preemptor

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.framework.interface import FilterPlugin
    from scheduler.plugins.defaultpreemption.candidates import Rows
    from scheduler.plugins.defaultpreemption.filters import Mask

_FIRST_NODES: Final = 16
"""The number of nodes that are tried first. Most groups fit on a small part of a cluster."""


class _Fit(NamedTuple):
    """How many pods of one template fit without the others, what each requests, and the nodes that took any."""

    most: int
    requests: Mapping[str, int]
    nodes: Mask


def most_placeable(cycle: Cycle, pods: Sequence[PodInfo], wanted: int) -> int:
    """Return at most how many of these unbound pods, up to `wanted`, would fit after every possible eviction.

    Call it from `PreemptionGuard.why_not_preempt`. The pods' own places and all nominations are ignored.
    """
    scope = scope_of(cycle)
    if scope is None or not pods:
        return min(len(pods), wanted)
    state = cycle.state
    strongest = Cycle(replace(cycle.pod, priority=max(pod.priority for pod in pods)), state, cycle.profile_name)
    strongest.data = cycle.data
    preemptors = [plugin for plugin in scope.post_filters if isinstance(plugin, Preemptor)]

    def victims(rows: Rows) -> Iterator[PodInfo]:
        for row in rows.tolist():
            checkpoint()
            for pod in state.pods.on_node(state.nodes.name(row)):
                if pod.terminating or any(plugin.may_evict(strongest, pod) for plugin in preemptors):
                    yield pod

    def admitted(rows: Rows) -> int:
        with _without(state, victims(rows)):  # Each eviction can protect later pods, as under a quota.
            return min(guard.most_admitted(cycle, pods) for guard in guards_of(cycle))

    def placed(rows: Rows) -> int:
        with _without(state, list(victims(rows))):  # Any of them might be the one that is evicted.
            return search.most_on(rows)

    with _without(state, filter(None, (state.pods.get(pod.uid) for pod in pods))):
        search = _Search(cycle, pods, scope.filters)
        wanted = _on_growing_part(state.nodes.order.rows(), admitted, wanted)
        return _on_growing_part(search.eligible(), placed, wanted)


def _on_growing_part(rows: Rows, count: Callable[[Rows], int], wanted: int) -> int:
    """Return the count on all rows, limited to `wanted`. It can only grow with the rows, so a part may be enough."""
    size = _FIRST_NODES
    while (found := count(rows[:size])) < wanted and size < len(rows):
        size *= 8
    return min(found, wanted)


@contextmanager
def _without(state: ClusterState, pods: Iterable[PodInfo]) -> Iterator[None]:
    with state.what_if() as trial:
        for pod in pods:
            checkpoint()
            trial.remove(pod)
        yield
        trial.undo(checkpoint)


class _Search:
    """Places the pods on nodes that their victims have left."""

    def __init__(self, cycle: Cycle, pods: Sequence[PodInfo], filters: Sequence[FilterPlugin]) -> None:
        self._state, self._profile_name = cycle.state, cycle.profile_name
        self._templates: dict[object, list[PodInfo]] = {}
        for pod in pods:
            self._templates.setdefault(pod.shape.body, []).append(pod)
        # A plugin that reserves does not see these trial placements, and one from elsewhere may call a service.
        self._filters = [one for one in filters if not (one.out_of_tree or isinstance(one, ReservePlugin))]

    def eligible(self) -> Rows:
        """Return the rows that accept some pod, apart from the pods that are on them."""
        rows = self._state.nodes.order.rows()
        static = [plugin for plugin in self._filters if pod_dependence(plugin) is PodDependence.NONE]
        accepted = np.zeros(len(rows), np.bool_)
        for pod in {pod.shape.shared: pod for pods in self._templates.values() for pod in pods}.values():
            accepted |= self._feasible(pod, static, rows)
            if accepted.all():
                break
        return rows[accepted]

    def most_on(self, rows: Rows) -> int:
        """Return at most how many pods fit on these rows in the current state."""
        if not len(rows):
            return 0
        fits = [fit for pods in self._templates.values() if (fit := self._place(pods, rows)).most]
        if len(fits) < 2:
            return sum(fit.most for fit in fits)
        return _most_together(fits, NodeView(self._state.nodes, rows))

    def _place(self, pods: Sequence[PodInfo], rows: Rows) -> _Fit:
        filters = [plugin for plugin in self._filters if self._is_decisive(plugin, pods[0])]
        nodes, failed = np.zeros(len(rows), np.bool_), set()
        with self._state.what_if() as trial:
            for pod in pods:
                if pod.shape.shared in failed:
                    continue
                feasible = self._feasible(pod, filters, rows)
                nodes |= feasible
                if feasible.any():
                    trial.add(pod, self._state.nodes.name(rows.item(feasible.argmax())))
                else:
                    failed.add(pod.shape.shared)
            return _Fit(len(trial.steps), {**pods[0].usage.requests, "pods": 1}, nodes)

    def _is_decisive(self, plugin: FilterPlugin, pod: PodInfo) -> bool:
        """Return whether a rejection by the filter would also hold if the group were placed in another way."""
        if plugin.name == names.INTER_POD_AFFINITY:
            return not pod.shape.terms.required
        if plugin.name == names.POD_TOPOLOGY_SPREAD:
            constraints = pod.shape.pod.spec.topology_spread_constraints
            hard = sum(one.when_unsatisfiable == "DoNotSchedule" for one in constraints)
            return hard == 1 and len(self._templates) == 1
        return True

    def _feasible(self, pod: PodInfo, filters: Sequence[FilterPlugin], rows: Rows) -> Mask:
        """Return which rows pass the filters. One whose PreFilter returns a status, such as Skip, is left out."""
        checkpoint()
        cycle, view = Cycle(pod, self._state, self._profile_name), NodeView(self._state.nodes, rows)
        feasible = np.ones(len(rows), np.bool_)
        for plugin in filters:
            if isinstance(plugin, PreFilterPlugin) and isinstance(plugin.pre_filter(cycle), Status):
                continue
            if (codes := plugin.filter(cycle, view)) is not None:
                feasible &= codes == 0
        return feasible


def _most_together(fits: Sequence[_Fit], nodes: NodeView) -> int:
    """Return at most how many pods of all templates the free resources hold."""
    free = {name: nodes.allocatable(name) - nodes.requested(name) for fit in fits for name in fit.requests}
    # If a pod passed the filters on a node that lacks a resource, the profile does not count that resource.
    for fit in fits:
        for name, amount in fit.requests.items():
            if amount and name in free and (free[name][fit.nodes] < amount).any():
                del free[name]
    total = sum(fit.most for fit in fits)
    sizes = {tuple(fit.requests.get(name, 0) for name in free) for fit in fits}
    bounds = [total, *map(partial(_most_by_sum, fits, free), free)]
    for size in sizes:  # The pods of at least this size compete for the places of this size.
        checkpoint()
        needs = {name: amount for name, amount in zip(free, size, strict=True) if amount}
        if needs:
            large = [fit for fit in fits if all(fit.requests.get(name, 0) >= needs[name] for name in needs)]
            places = np.min([free[name] // amount for name, amount in needs.items()], axis=0).clip(0, total)
            usable = np.any([fit.nodes for fit in large], axis=0)
            bounds.append(total - sum(fit.most for fit in large) + int(places[usable].sum()))
    return min(bounds)


def _most_by_sum(fits: Sequence[_Fit], free: Mapping[str, npt.NDArray[np.int64]], name: str) -> int:
    """Return how many of the smallest pods the sum of one resource holds."""
    usable = np.any([fit.nodes for fit in fits], axis=0)
    amounts = sorted(fit.requests.get(name, 0) for fit in fits for _ in range(fit.most))
    return bisect_right(list(accumulate(amounts)), sum(free[name][usable].clip(0).tolist()))
