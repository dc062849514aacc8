"""The base class of plugins that preempt by their own rules (pkg/scheduler/framework/preemption, Interface)."""

from __future__ import annotations

import time
from bisect import bisect_left
from collections import Counter
from functools import cached_property, partial
from typing import TYPE_CHECKING, ClassVar, Final

import numpy as np
from msgspec.structs import replace

from scheduler.concurrency.suspension import checkpoint
from scheduler.framework.cycle import Cycle
from scheduler.framework.importance import by_importance, ranked
from scheduler.framework.runtime.filtering import competing_nominations, try_row
from scheduler.framework.status import PluginError, Status, error, unresolvable
from scheduler.plugins.defaultpreemption import messages
from scheduler.plugins.defaultpreemption.backoff import PreemptionBackoff
from scheduler.plugins.defaultpreemption.candidates import DryRun, candidates_wanted
from scheduler.plugins.defaultpreemption.eligibility import NEVER, VICTIM_TERMINATING, awaited_row
from scheduler.plugins.defaultpreemption.executor import Executor
from scheduler.plugins.defaultpreemption.explain import DefaultPreemptionExplainer
from scheduler.plugins.defaultpreemption.outcomes import Tried
from scheduler.plugins.defaultpreemption.preemptor import Preemptor
from scheduler.plugins.defaultpreemption.residents import Residents
from scheduler.plugins.defaultpreemption.victims import NO_VICTIMS, Order

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.cache.what_if import WhatIf
    from scheduler.config.args.default_preemption import DefaultPreemptionArgs
    from scheduler.framework.diagnosis import Rejections
    from scheduler.framework.handle import Handle
    from scheduler.framework.interface import Eviction
    from scheduler.plugins.defaultpreemption.budgets import Budgets
    from scheduler.plugins.defaultpreemption.candidates import Rows

_NAMED_NODES: Final = 20
"""Up to this many nodes without victims are named in the message, which is stored in the pod's status."""
_PRIORITY_LIMIT: Final = 2**31


class PreemptionPlugin(Preemptor, DefaultPreemptionExplainer):
    """A PostFilter plugin that chooses its own victims. Without overrides, it evicts pods of lower priority.

    On each node, it removes every pod that `targets` accepts and `spares` does not. If the pod then fits, it puts back
    as many as possible. The hooks must have no side effects, since explanations call them too. A PluginError from
    `spares` or `check` rules out one node.

    `args` limits the number of candidates. With None, all nodes are tried. A subclass that sets `watches` must include
    `PreemptionPlugin.watches`.
    """

    explainer_path = ""  # the plugin is its own explainer, so that it can also subclass the others

    least_important_first: ClassVar[bool] = False
    """Whether to ask about a node's pods in ascending importance. Each sees the earlier victims removed."""

    def __init__(self, args: DefaultPreemptionArgs | None, handle: Handle) -> None:
        super().__init__(handle, Executor(handle, asynchronous=True, plugin=self.name), PreemptionBackoff(handle))
        self._sampling = args
        self._pods = handle.state.pods

    def why_not_eligible(self, cycle: Cycle) -> str:
        """Return why the pod may not preempt, or "". No other hook is called for such a pod."""
        del cycle
        return ""

    def targets(self, cycle: Cycle, namespace: str, priority: int) -> bool:
        """Return whether pods of this namespace and priority may be evicted. Nodes without any are not visited."""
        del namespace
        return priority < cycle.pod.priority

    def spares(self, cycle: Cycle, pod: PodInfo) -> bool:
        """Return whether a targeted pod is exempt."""
        del cycle, pod
        return False

    def check(self, cycle: Cycle, *, reprieving: bool) -> Status | None:
        """Return a rejection if the pod cannot be placed in the trial state, for a reason other than the filters.

        Called with all of a node's possible victims removed, and then, `reprieving`, after each is put back.
        """
        del cycle, reprieving
        return None

    def waits_for(self, cycle: Cycle, pod: PodInfo) -> bool:
        """Return whether a terminating pod on the nominated node delays further preemption."""
        return pod.priority < cycle.pod.priority

    def may_evict(self, cycle: Cycle, pod: PodInfo) -> bool:
        """Apply `targets` and `spares`. Override this if they can allow more for a later member of a group."""
        try:
            targeted = not self.why_not_eligible(cycle) and self.targets(cycle, pod.namespace, pod.priority)
            return targeted and not self.spares(cycle, pod)
        except PluginError:
            return False

    def lowest_priority(self, cycle: Cycle, victims: Sequence[PodInfo]) -> int | None:
        """Search for the lowest priority, from the pod's own, with which it may evict these pods."""

        def is_enough(priority: int) -> bool:
            raised = Cycle(replace(cycle.pod, priority=priority), cycle.state, cycle.profile_name)
            raised.data = cycle.data
            with cycle.state.what_if() as trial:
                return len(_remove_victims(self, raised, trial, victims, time.time())) == len(victims)

        priorities = range(cycle.pod.priority, _PRIORITY_LIMIT)
        try:
            index = len(priorities) if self.why_not_eligible(cycle) else bisect_left(priorities, True, key=is_enough)
        except PluginError:
            return None
        return priorities[index] if index < len(priorities) else None

    @cached_property
    def _residents(self) -> Residents:
        return Residents(self._pods)

    def _why_not_eligible(self, cycle: Cycle, rejections: Rejections) -> str:
        if cycle.pod.preemption_policy == "Never":
            return NEVER
        # A profile need not enable the plugin at PreEnqueue, so the pod may be retried while its evictions start.
        if self._executor.holds(cycle.pod.uid):
            return messages.WAITING
        if why_not := self.why_not_eligible(cycle):
            return why_not
        if awaited_row(cycle, rejections) is None:
            return ""
        others = cycle.state.pods.on_node(cycle.pod.nominated_node_name)
        return VICTIM_TERMINATING if any(pod.terminating and self.waits_for(cycle, pod) for pod in others) else ""

    def _offset(self, nodes: int) -> int:
        return 0 if self._sampling is None else super()._offset(nodes)

    def _dry_run(self, cycle: Cycle, rejections: Rejections, rows: Rows, now: float) -> DryRun:
        nodes = self._residents.nodes_with(partial(self.targets, cycle))
        dry_run = _RuledDryRun(self, nodes, cycle, rejections, self._budgets.current(), now)
        dry_run.run(rows, len(rows) if self._sampling is None else candidates_wanted(self._sampling, len(rows)))
        return dry_run


class _RuledDryRun(DryRun):
    """Selects victims by a plugin's rules. Only `nodes` may have any."""

    def __init__(
        self,
        rules: PreemptionPlugin,
        nodes: set[str],
        cycle: Cycle,
        rejections: Rejections,
        budgets: Budgets,
        now: float,
    ) -> None:
        super().__init__(cycle, rejections, budgets, now)
        self._rules = rules
        rows = cycle.state.nodes.rows
        self._promising = np.zeros(cycle.nodes.size, np.bool_)
        self._promising[[rows[name] for name in nodes if name in rows]] = True
        self._without_victims: list[int] = []

    def reported(self) -> Counter[Status]:
        """Name the nodes without victims, if they are few."""
        if len(self._without_victims) > _NAMED_NODES:
            return self.tried
        names = map(self._cycle.state.nodes.name, self._without_victims)
        named = Counter(unresolvable(messages.no_victims_on(name, self._cycle.pod.name)) for name in names)
        return named + Counter({status: count for status, count in self.tried.items() if status is not NO_VICTIMS})

    def _outcomes(self, rows: Rows) -> Tried:
        outcomes: list[Eviction | Status] = [NO_VICTIMS] * len(rows)
        without = ~self._promising[rows]
        for place in np.flatnonzero(~without).tolist():
            checkpoint()
            try:
                with self._cycle.state.what_if() as trial:
                    outcomes[place] = self._select(trial, rows.item(place))
            except PluginError as exc:
                outcomes[place] = error(str(exc))
            without[place] = outcomes[place] is NO_VICTIMS
        self._without_victims += rows[without].tolist()
        return Tried.of(outcomes)

    def _select(self, trial: WhatIf, row: int) -> Eviction | Status:
        cycle, rules = self._cycle, self._rules
        node = cycle.state.nodes.name(row)
        possible = _remove_victims(rules, cycle, trial, cycle.state.pods.on_node(node), self._now)
        if not possible:
            return NO_VICTIMS
        rivals = competing_nominations(cycle, node)
        rejection = partial(try_row, cycle, trial, rivals, row, partial(self._filters.verdict, row))
        if (status := rejection()) is not None or (status := rules.check(cycle, reprieving=False)) is not None:
            return status
        order = Order(possible, self._budgets, self._now)
        victims = []
        for pod in order.pods:
            trial.restore(pod)
            in_the_way = rejection() is not None
            victims.append(in_the_way or rules.check(cycle, reprieving=True) is not None)
            if victims[-1]:
                trial.remove(pod)
            if in_the_way and (status := rules.check(cycle, reprieving=True)) is not None:
                return status
        return order.eviction(node, victims)


def _remove_victims(
    rules: PreemptionPlugin, cycle: Cycle, trial: WhatIf, pods: Sequence[PodInfo], now: float
) -> list[PodInfo]:
    """Remove those of the pods that the rules allow to be evicted, and return them."""
    if rules.least_important_first:
        pods = [one.pod for one in reversed(by_importance(ranked(pods, now)))]
    removed = []
    for pod in pods:
        if rules.targets(cycle, pod.namespace, pod.priority) and not rules.spares(cycle, pod):
            trial.remove(pod)
            removed.append(pod)
    return removed
