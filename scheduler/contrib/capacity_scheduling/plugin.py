"""The CapacityScheduling plugin (scheduler-plugins, pkg/capacityscheduling/capacity_scheduling.go)."""

from __future__ import annotations

from bisect import bisect_left
from functools import cached_property
from itertools import accumulate
from typing import TYPE_CHECKING, Final

from scheduler import sdk
from scheduler.contrib.capacity_scheduling import explain
from scheduler.contrib.capacity_scheduling.amounts import Amounts, add, requests_of
from scheduler.contrib.capacity_scheduling.ledger import Demand, Ledger
from scheduler.contrib.capacity_scheduling.problems import Problems
from scheduler.contrib.capacity_scheduling.quota import ELASTIC_QUOTAS
from scheduler.sdk.autoscaling import Admit, QuotaPlugin, Wait
from scheduler.sdk.preemption import PreemptionGuard, PreemptionPlugin, guard_preemption

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Sequence

_EXCEEDED: Final = sdk.unschedulable("global quota max exceeded")


class CapacityScheduling(
    PreemptionPlugin,
    PreemptionGuard,
    QuotaPlugin,
    sdk.PreFilterPlugin,
    sdk.ReservePlugin,
    sdk.EnqueueExtensions,
    sdk.FilterExplainer,
):
    """Admits pods within their namespace's ElasticQuota, and takes guaranteed resources back from borrowers.

    PreFilter leaves the pod's `Demand` in `cycle.data`, or None if its namespace has no quota.
    """

    name = "CapacityScheduling"
    watches = (ELASTIC_QUOTAS, *PreemptionPlugin.watches)
    writes = (ELASTIC_QUOTAS.allow("patch", subresource="status"), *PreemptionPlugin.writes)
    hints_see_labels = False
    least_important_first = True

    def __init__(self, args: object, handle: sdk.Handle) -> None:
        del args
        super().__init__(None, handle)
        self._state = handle.state
        self._watched = handle.watched(ELASTIC_QUOTAS)
        self._problems = Problems(handle)

    @cached_property
    def _ledger(self) -> Ledger:
        return Ledger(self._state, self._watched)

    # admission

    def pre_filter(self, cycle: sdk.Cycle) -> sdk.Status | None:
        """Reject a pod whose quota is invalid, or that exceeds its quota's maximum or the sum of all minimums."""
        rejection = self._admit(cycle)
        if cycle.recorder is not None:  # Explanations also get here, and must record no event.
            self._problems.remind("" if rejection is None else cycle.pod.namespace)
        return rejection

    def _admit(self, cycle: sdk.Cycle) -> sdk.Status | None:
        pod = cycle.pod
        cycle.data[self.name] = None
        # This read also fails the attempt while quotas cannot be watched.
        if problem := self._problems.error(pod.namespace):
            return sdk.unresolvable(problem)
        if not self._watched.all(pod.namespace):
            return None
        ledger = self._ledger
        guard_preemption(cycle, self)
        demand = cycle.data[self.name] = ledger.demand(pod)
        if ledger.above_max(pod.namespace, demand.in_quota):
            reason = f"ElasticQuota {pod.namespace} is more than Max"
        elif ledger.above_total(demand.overall):
            reason = "total ElasticQuota used is more than min"
        else:
            return None
        notes = "".join(f" ({problem.note})" for problem in self._problems.of(pod.namespace)[:1])
        return sdk.unschedulable(f"Pod {pod.key} is rejected in PreFilter because {reason}{notes}")

    def reserve(self, cycle: sdk.Cycle, node: str) -> None:
        """Accept the pod, which the ledger counts since it was assumed. Configurations may name this point."""
        del cycle, node

    def unreserve(self, cycle: sdk.Cycle, node: str) -> None:
        """Leave the pod to the ledger, which stops counting it when it is forgotten."""
        del cycle, node

    def events_to_register(self) -> Sequence[sdk.EventHint]:
        """Retry a pod when any pod is deleted or any quota changes."""
        return [
            sdk.EventHint(sdk.EventResource.POD, sdk.ActionType.DELETE),
            sdk.EventHint(sdk.EventResource.of(ELASTIC_QUOTAS.key), sdk.ActionType.ALL),
        ]

    def new_admission(self) -> Admit:
        """Make both checks of PreFilter. Waiting pods count only in their namespace, so that none holds up another."""
        admitted: dict[str, Amounts] = {}

        def admit(pods: Sequence[sdk.PodInfo]) -> Wait | None:
            namespace = pods[0].namespace
            if self._problems.error(namespace):
                return Wait.QUOTA
            if not self._watched.all(namespace):
                return None
            wanted = _total(pods)
            if self._exceeds(namespace, wanted):
                return Wait.QUOTA
            add(wanted, admitted.get(namespace, {}))
            if self._exceeds(namespace, wanted):
                return Wait.QUOTA_TURN
            admitted[namespace] = wanted
            return None

        return admit

    def _exceeds(self, namespace: str, wanted: Amounts) -> bool:
        return bool(self._ledger.above_max(namespace, wanted) or self._ledger.above_total(wanted))

    # preemption

    def why_not_eligible(self, cycle: sdk.Cycle) -> str:
        """Refuse a pod that did not reach this plugin's PreFilter."""
        return "" if self.name in cycle.data else "not eligible due to failed to read from cycleState"

    def targets(self, cycle: sdk.Cycle, namespace: str, priority: int) -> bool:
        """Target borrowers for a pod within its minimum, and otherwise lower priorities under the same quota."""
        pod = cycle.pod
        demand: Demand | None = cycle.data[self.name]
        if demand is None:
            return priority < pod.priority and namespace not in self._ledger.quotas
        if demand.guaranteed:
            return namespace != pod.namespace and bool(self._ledger.borrowed(namespace))
        return namespace == pod.namespace and priority < pod.priority

    def check(self, cycle: sdk.Cycle, *, reprieving: bool) -> sdk.Status | None:
        """Repeat both quota checks. Nominated pods count only while victims are put back."""
        demand: Demand | None = cycle.data[self.name]
        if demand is None:
            return None
        requests = requests_of(cycle.pod)
        in_quota, overall = (demand.in_quota, demand.overall) if reprieving else (requests, requests)
        exceeded = self._ledger.above_max(cycle.pod.namespace, in_quota) or self._ledger.above_total(overall)
        return _EXCEEDED if exceeded else None

    def waits_for(self, cycle: sdk.Cycle, pod: sdk.PodInfo) -> bool:
        """Wait for possible victims, and for any pod of lower priority in the same namespace."""
        if pod.namespace == cycle.pod.namespace:
            return pod.priority < cycle.pod.priority
        return self.targets(cycle, pod.namespace, pod.priority)

    def may_evict(self, cycle: sdk.Cycle, pod: sdk.PodInfo) -> bool:
        """Include the pod's own namespace, in which the members of a group preempt once they exceed the minimum."""
        own = pod.namespace == cycle.pod.namespace and pod.priority < cycle.pod.priority
        return own or super().may_evict(cycle, pod)

    # other plugins' preemption

    def why_still_rejected(self, cycle: sdk.Cycle) -> str:
        """Repeat both checks of PreFilter."""
        demand: Demand = cycle.data[self.name]
        ledger, namespace = self._ledger, cycle.pod.namespace
        if ledger.above_max(namespace, demand.in_quota):
            return f"ElasticQuota {ledger.quotas[namespace].key} would exceed its max even after the evictions."
        if ledger.above_total(demand.overall):
            return "all ElasticQuotas together would exceed the sum of their mins even after the evictions."
        return ""

    def most_admitted(self, cycle: sdk.Cycle, pods: Sequence[sdk.PodInfo]) -> int:
        """Return how many of the smallest requests pass both checks."""
        requests = [requests_of(pod) for pod in pods]
        names = {name for amounts in requests for name in amounts}
        sums = {name: list(accumulate(sorted(amounts.get(name, 0) for amounts in requests))) for name in names}

        def is_too_many(index: int) -> bool:
            wanted = {name: each[index] for name, each in sums.items() if each[index]}
            return self._exceeds(cycle.pod.namespace, wanted)

        return bisect_left(range(len(pods)), True, key=is_too_many)

    def group_check(self, cycle: sdk.Cycle, pods: Sequence[sdk.PodInfo]) -> Callable[[], bool]:
        """Make both checks of PreFilter for the sum of the requests, which decides as the members' own checks do."""
        total = _total(pods)

        def admits() -> bool:
            ledger = self._ledger
            demand = ledger.demand(cycle.pod, total)
            return not (ledger.above_max(cycle.pod.namespace, demand.in_quota) or ledger.above_total(demand.overall))

        return admits

    # explanations

    def describe_victims(self, cycle: sdk.Cycle) -> str:
        """Name the pods that `targets` accepts."""
        demand: Demand | None = cycle.data[self.name]
        if demand is not None and demand.guaranteed:
            return "pod of an ElasticQuota that uses more than its min"
        where = "a namespace without an ElasticQuota" if demand is None else f"namespace {cycle.pod.namespace}"
        return f"{super().describe_victims(cycle)} in {where}"

    def facts(self, survey: sdk.Survey, why: Callable[[list[int]], str]) -> Iterable[str]:
        """Name the quota and the amounts."""
        del why
        demand = survey.cycle.data.get(self.name)
        return () if demand is None else explain.facts(self._ledger, survey.pod.namespace, demand)

    def suggest(self, survey: sdk.Survey) -> Iterable[sdk.Suggestion]:
        """Suggest a larger quota."""
        demand = survey.cycle.data.get(self.name)
        return () if demand is None else explain.suggestions(self._ledger, survey.pod.namespace, demand)


def _total(pods: Iterable[sdk.PodInfo]) -> Amounts:
    total: Amounts = {}
    for pod in pods:
        add(total, requests_of(pod))
    return total
