"""Enforces ResourceQuotas and maintains their status.

Source: k8s.io/apiserver/pkg/admission/plugin/resourcequota and pkg/controller/resourcequota.
"""

from __future__ import annotations

from itertools import chain
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.admission import ResourceQuota, ResourceQuotaStatus
from scheduler.api.devices import ResourceClaim
from scheduler.api.objects import PersistentVolumeClaim, Pod
from scheduler.api.quantity import Quantity, parse
from scheduler.simulate.admission.errors import ForbiddenError
from scheduler.simulate.admission.pod_resources import parsed
from scheduler.simulate.admission.quota_usage import in_scope, unspecified_resources, usage_of

if TYPE_CHECKING:
    from scheduler.api.meta import Model
    from scheduler.api.requests import Amounts
    from scheduler.simulate.world import Key, World

_STEP: Final = "ResourceQuota"


class QuotaLedger:
    """A World index that keeps `status.used` of each quota current.

    A recorded status counts if it exceeds the usage of the known objects, because the input may omit some.
    """

    def __init__(self, world: World) -> None:
        self._world = world
        self._keys: dict[str, list[Key]] = {}
        recorded = dict(world.of(ResourceQuota))
        for key, quota in sorted(recorded.items()):
            self._keys.setdefault(key[0], []).append(key)
            hard = quota.spec.hard or quota.status.hard
            world.put(replace(quota, status=ResourceQuotaStatus(hard=hard, used=dict.fromkeys(hard, "0"))))
        charged = chain(world.pods.values(), world.of(PersistentVolumeClaim).values(), world.of(ResourceClaim).values())
        for item in charged if recorded else ():
            self.changed(None, item)
        for key, before in recorded.items():
            quota = world.of(ResourceQuota)[key]
            counted = parsed(quota.status.used).items()
            self._store(quota, {name: max(used, parse(before.status.used.get(name, "0"))) for name, used in counted})

    def changed(self, old: Model | None, new: Model | None) -> None:
        """Release the usage of the old object and charge that of the new one."""
        if not self._keys or old is new:
            return
        for item, operation in ((old, Quantity.__sub__), (new, Quantity.__add__)):
            if isinstance(item, Pod | PersistentVolumeClaim | ResourceClaim):
                for quota, usage in self._charges(item):
                    self._store(quota, {name: operation(parse(quota.status.used[name]), usage[name]) for name in usage})

    def check(self, item: Pod | PersistentVolumeClaim | ResourceClaim) -> None:
        """Raise ForbiddenError if a quota does not allow the new object."""
        charges = self._charges(item)
        for quota, _ in charges:
            if isinstance(item, Pod) and (missing := "; ".join(unspecified_resources(item.spec, quota.status.hard))):
                raise ForbiddenError(_STEP, f"failed quota: {quota.metadata.name}: must specify {missing}")
        for quota, usage in charges:
            used, hard = parsed(quota.status.used), parsed(quota.status.hard)
            if exceeded := sorted(name for name in usage if used[name] + usage[name] > hard[name]):
                requested_text, used_text, limit_text = (
                    ",".join(f"{name}={each[name]}" for name in exceeded) for each in (usage, used, hard)
                )
                figures = f"requested: {requested_text}, used: {used_text}, limited: {limit_text}"
                raise ForbiddenError(_STEP, f"exceeded quota: {quota.metadata.name}, {figures}")

    def room_for(self, pod: Pod, most: int) -> int:
        """Return how many more pods like this one the quotas allow, up to `most`."""
        amounts = [
            (parse(quota.status.used[name]), amount, parse(quota.status.hard[name]))
            for quota, usage in self._charges(pod)
            for name, amount in usage.items()
        ]
        least = 0
        while least < most:  # a binary search, because quantities have no division
            count = (least + most + 1) // 2
            if any(used + _times(amount, count) > hard for used, amount, hard in amounts):
                most = count - 1
            else:
                least = count
        return least

    def charge(self, pod: Pod, count: int) -> None:
        """Charge the quotas for `count` pods like this one, which are not in the world."""
        for quota, usage in self._charges(pod):
            used = parsed(quota.status.used)
            self._store(quota, {name: used[name] + _times(amount, count) for name, amount in usage.items()})

    def _charges(self, item: Pod | PersistentVolumeClaim | ResourceClaim) -> list[tuple[ResourceQuota, Amounts]]:
        """Return the quotas that cover the object, each with the object's nonzero usage of what it limits."""
        keys = self._keys.get(item.metadata.namespace or "default")
        if keys is None:
            return []
        usage = usage_of(item).items()
        return [
            (quota, {name: amount for name, amount in usage if amount.sign and name in quota.status.hard})
            for key in keys
            if in_scope(quota := self._world.of(ResourceQuota)[key], item)
        ]

    def _store(self, quota: ResourceQuota, amounts: Amounts) -> None:
        used = quota.status.used | {name: str(amount) for name, amount in amounts.items()}
        self._world.put(replace(quota, status=replace(quota.status, used=used)))


def _times(amount: Quantity, count: int) -> Quantity:
    return Quantity(amount.unscaled * count, amount.scale, big=True, form=amount.format)
