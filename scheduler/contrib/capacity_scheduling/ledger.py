"""Keeps the usage of every namespace and the sums over all quotas."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from scheduler.contrib.capacity_scheduling.amounts import Amounts, add, requests_of
from scheduler.contrib.capacity_scheduling.quota import ElasticQuota, Excess, Quota, above, age

if TYPE_CHECKING:
    from scheduler.sdk import ClusterState, PodInfo, Watched


class Demand(NamedTuple):
    """A pod's requests, together with those of the nominated pods that go first.

    `guaranteed` says whether its quota stays within the minimum with `in_quota`.
    """

    in_quota: Amounts
    overall: Amounts
    guaranteed: bool


class Ledger:
    """Follows the quotas and the assigned pods of a cluster state, hypothetical changes included.

    `quotas` has the quota in force by namespace: the oldest, if there are several. An invalid one is left out of the
    sums, so it cannot block other namespaces. It guarantees nothing, so its pods can be reclaimed.
    """

    def __init__(self, state: ClusterState, watched: Watched[ElasticQuota]) -> None:
        self._state = state
        self._objects: dict[str, dict[str, ElasticQuota]] = {}
        self._used: dict[str, Amounts] = {}
        self._pod_counts: dict[str, int] = {}
        self._total_used: Amounts = {}
        self._total_min: Amounts = {}
        self.quotas: dict[str, Quota] = {}
        watched.subscribe(self._set_quota)
        state.pods.subscribe(self._count)

    def used(self, namespace: str) -> Amounts:
        """Return the requests of a namespace's assigned pods. Do not modify the result."""
        return self._used.get(namespace, {})

    def borrowed(self, namespace: str) -> list[Excess]:
        """Return the resources of which a namespace uses more than its minimum; none if it has no quota."""
        quota = self.quotas.get(namespace)
        return [] if quota is None else above(quota.min, self.used(namespace), {}, every_used=True)

    def _is_guaranteed(self, namespace: str, wanted: Amounts) -> bool:
        return not above(self.quotas[namespace].min, self.used(namespace), wanted)

    def above_max(self, namespace: str, wanted: Amounts) -> list[Excess]:
        """Return the resources that would exceed the maximum of a namespace with a quota."""
        return self.quotas[namespace].above_max(self.used(namespace), wanted)

    def above_total(self, wanted: Amounts) -> list[Excess]:
        """Return the resources for which the usage of all quotas would exceed the sum of their minimums."""
        return above(self._total_min, self._total_used, wanted, every_used=True)

    def demand(self, pod: PodInfo, requests: Amounts | None = None) -> Demand:
        """Add up the requests of a pod that has a quota, and those of competing nominated pods.

        These are the pods of its namespace with at least its priority, and those of other quotas that do not borrow.
        `requests` replaces the pod's own, for example by those of its whole group.
        """
        state, requests = self._state, requests_of(pod) if requests is None else requests
        if not len(state.nominations):
            return Demand(requests, requests, self._is_guaranteed(pod.namespace, requests))
        nominated: dict[str, Amounts] = {pod.namespace: dict(requests)}
        for node in filter(state.nodes.__contains__, state.nominations.nodes()):
            for other in state.nominations.on_node(node):
                competes = other.namespace != pod.namespace or other.priority >= pod.priority
                if competes and other.uid != pod.uid and state.pods.get(other.uid) is None:
                    add(nominated.setdefault(other.namespace, {}), requests_of(other))
        overall: Amounts = {}
        for namespace, amounts in nominated.items():
            if namespace == pod.namespace or (self._is_pooled(namespace) and not self.borrowed(namespace)):
                add(overall, amounts)
        in_quota = nominated[pod.namespace]
        return Demand(in_quota, overall, self._is_guaranteed(pod.namespace, in_quota))

    def _is_pooled(self, namespace: str) -> bool:
        return namespace in self.quotas and not self.quotas[namespace].error

    def _count(self, pod: PodInfo, sign: int) -> None:
        namespace, requests = pod.namespace, requests_of(pod)
        add(self._used.setdefault(namespace, {}), requests, sign)
        if self._is_pooled(namespace):
            add(self._total_used, requests, sign)
        self._pod_counts[namespace] = self._pod_counts.get(namespace, 0) + sign
        if not self._pod_counts[namespace]:
            del self._pod_counts[namespace], self._used[namespace]

    def _set_quota(self, old: ElasticQuota | None, new: ElasticQuota | None) -> None:
        changed = new or old
        assert changed is not None
        namespace, name = changed.metadata.namespace, changed.metadata.name
        objects = self._objects.setdefault(namespace, {})
        if new is None:
            del objects[name]
        else:
            objects[name] = new
        if namespace in self.quotas:
            self._add_to_totals(namespace, -1)
            del self.quotas[namespace]
        if objects:
            self.quotas[namespace] = Quota(min(objects.values(), key=age))
            self._add_to_totals(namespace, 1)
        else:
            del self._objects[namespace]

    def _add_to_totals(self, namespace: str, sign: int) -> None:
        if self._is_pooled(namespace):
            add(self._total_min, self.quotas[namespace].min, sign)
            add(self._total_used, self.used(namespace), sign)
