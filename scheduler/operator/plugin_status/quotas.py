"""Derives an ElasticQuota's status.used (scheduler-plugins, pkg/controllers/elasticquota_controller.go)."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Any, Final

from scheduler.api.amount import Quantity, QuantityError
from scheduler.api.kinds import Kind
from scheduler.api.quantity import parse
from scheduler.concurrency.suspension import run_suspendable, with_checkpoints
from scheduler.operator.plugin_status.keeper import Key, Notice, StatusKeeper

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.api.objects import Pod
    from scheduler.api.pod import PodSpec
    from scheduler.framework.handle import Handle

ELASTIC_QUOTAS: Final = Kind("scheduling.x-k8s.io/v1alpha1", "ElasticQuota", "elasticquotas")

Amounts = dict[str, Quantity]
_Requests = tuple[tuple[str, Quantity], ...]
_ZERO: Final = parse("0")


def pod_requests(spec: PodSpec) -> Amounts:
    """Return the sum over containers, or the largest init container's request if that is more.

    The controller of scheduler-plugins ignores overhead and pod-level requests, and both must report the same.
    """
    total: Amounts = {}
    for container in spec.containers:
        for name, text in container.resources.requests.items():
            total[name] = total.get(name, _ZERO) + parse(text)
    for container in spec.init_containers:
        for name, text in container.resources.requests.items():
            total[name] = max(total.get(name, _ZERO), parse(text))
    return total


class QuotaStatus(StatusKeeper[Amounts | None]):
    """Sums the requests of the running pods of each namespace, starting from those in the cluster state.

    With `count_later`, those are counted by `count_cached`, which must end before the first quota is passed in.
    """

    def __init__(self, handle: Handle, *, count_later: bool = False) -> None:
        super().__init__(handle, ELASTIC_QUOTAS)
        self._pods: dict[str, _Requests] = {}
        self._counts: dict[str, Counter[_Requests]] = {}
        """By namespace, how many pods have each set of requests."""
        self._uncounted = {pod.uid: pod for pod in handle.state.pods if pod.phase == "Running"}
        if not count_later:
            self._count_cached()

    async def count_cached(self) -> None:
        """Count the pods that were running at the start, in time slices. `on_pod` may be called meanwhile."""
        await run_suspendable(self._count_cached, lambda: None)

    def on_pod(self, old: Pod | None, new: Pod | None) -> None:
        """Handle an event of the scheduler's pod informer."""
        if (pod := new or old) is None:
            return
        self._uncounted.pop(pod.metadata.uid, None)
        spec = new.spec if new is not None and new.status.phase == "Running" else None
        if self._count(pod.metadata.namespace, pod.metadata.uid, spec):
            self._check_namespace(pod.metadata.namespace)

    def on_object(self, event: str | None, body: Mapping[str, Any]) -> None:
        """Also check the namespace's first quota, which alone is kept and may now be another one."""
        super().on_object(event, body)
        self._check_namespace(body["metadata"]["namespace"])

    def observe(self, key: Key) -> Amounts | None:
        """Return the namespace's requests, or None unless the quota is its first by name."""
        namespace, name = key
        if name != min(self.objects[namespace]):
            return None
        used: Amounts = {}
        for requests, count in self._counts.get(namespace, Counter()).items():
            for resource, one in requests:
                amount = Quantity(one.unscaled * count, one.scale, big=one.big, form=one.format)
                used[resource] = used.get(resource, _ZERO) + amount
        return used

    def changes(self, body: Mapping[str, Any], observed: Amounts | None) -> tuple[dict[str, Any], Notice | None]:
        """Return the entries of `used` that differ. Every resource of the spec has one."""
        if observed is None:
            return {}, None
        meta, spec = body["metadata"], body.get("spec") or {}
        used = dict.fromkeys([*(spec.get("min") or ()), *(spec.get("max") or ())], _ZERO) | observed
        old = (body.get("status") or {}).get("used") or {}
        patch: dict[str, str | None] = dict.fromkeys(old.keys() - used.keys())
        patch |= {name: str(one) for name, one in used.items() if name not in old or parse(str(old[name])) != one}
        if not patch:
            return {}, None
        return {"used": patch}, Notice(
            "Synced", f"Elastic Quota {meta['namespace']}/{meta['name']} synced successfully"
        )

    def _count_cached(self) -> None:
        for uid in with_checkpoints(list(self._uncounted)):
            if (pod := self._uncounted.get(uid)) is not None:
                self._count(pod.namespace, uid, pod.shape.pod.spec)
        self._uncounted.clear()

    def _count(self, namespace: str, uid: str, spec: PodSpec | None) -> bool:
        """Set or, with None, remove a pod's requests. Return whether they changed."""
        try:
            new = () if spec is None else tuple(sorted(pod_requests(spec).items()))
        except QuantityError:  # The scheduler reports such a pod.
            new = ()
        old = self._pods.pop(uid, ())
        if new:
            self._pods[uid] = new
        if new == old:
            return False
        counts = self._counts.setdefault(namespace, Counter())
        if new:
            counts[new] += 1
        if old:
            counts[old] -= 1
            if not counts[old]:
                del counts[old]
        if not counts:
            del self._counts[namespace]
        return True

    def _check_namespace(self, namespace: str) -> None:
        if quotas := self.objects.get(namespace):
            self.check((namespace, min(quotas)))
