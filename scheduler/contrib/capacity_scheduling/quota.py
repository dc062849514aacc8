"""The ElasticQuota kind, and the comparison of usage with its limits."""

from __future__ import annotations

from typing import Final, NamedTuple

import msgspec

from scheduler.contrib.capacity_scheduling.amounts import LARGEST, Amounts, parsed
from scheduler.sdk import Kind, ObjectMeta
from scheduler.sdk.resources import QuantityError, QuantityText

_ALWAYS_LIMITED: Final = ("cpu", "memory", "ephemeral-storage")


class ElasticQuotaSpec(msgspec.Struct, frozen=True):
    """The guaranteed and the largest amounts of a namespace."""

    min: dict[str, QuantityText] | None = None
    max: dict[str, QuantityText] | None = None


class ElasticQuota(msgspec.Struct, frozen=True):
    """scheduling.x-k8s.io/v1alpha1 ElasticQuota."""

    metadata: ObjectMeta
    spec: ElasticQuotaSpec = ElasticQuotaSpec()


ELASTIC_QUOTAS: Final = Kind("scheduling.x-k8s.io/v1alpha1", "ElasticQuota", "elasticquotas", type=ElasticQuota)


class Excess(NamedTuple):
    """A resource for which `used` plus `wanted` is more than `limit`."""

    resource: str
    used: int
    wanted: int
    limit: int


def above(minimum: Amounts, used: Amounts, wanted: Amounts, *, every_used: bool = False) -> list[Excess]:
    """Return the resources that exceed a minimum, in which a missing resource is 0.

    Besides cpu, memory and ephemeral-storage, only wanted resources are compared, unless `every_used` is set.
    """
    return [
        Excess(name, used.get(name, 0), wanted.get(name, 0), minimum.get(name, 0))
        for name in dict.fromkeys((*_ALWAYS_LIMITED, *wanted, *(used if every_used else ())))
        if used.get(name, 0) + wanted.get(name, 0) > minimum.get(name, 0)
    ]


def age(quota: ElasticQuota) -> tuple[str, str]:
    """Return a sort key that puts the oldest quota first."""
    return quota.metadata.creation_timestamp or "", quota.metadata.name


class Quota:
    """An ElasticQuota with its limits parsed.

    One that has an `error` guarantees nothing. `warning` says if `min` was lowered to `max`, so that other namespaces
    cannot borrow a guarantee that does not exist.
    """

    __slots__ = ("error", "key", "max", "min", "source", "warning")

    def __init__(self, source: ElasticQuota) -> None:
        self.source = source
        self.key = f"{source.metadata.namespace}/{source.metadata.name}"
        self.error = self.warning = ""
        self.min: Amounts = {}
        self.max: Amounts | None = None
        try:
            minimum, maximum = _limits(source.spec)
        except QuantityError as exc:
            self.error = f"ElasticQuota {self.key} is invalid: {exc}; correct its spec.min and spec.max"
            return
        self.min = {name: min(amount, maximum.get(name, amount)) for name, amount in minimum.items()}
        self.max = None if source.spec.max is None else maximum
        if name := next((name for name in minimum if self.min[name] < minimum[name]), ""):
            self.warning = f"ElasticQuota {self.key} guarantees only its max: spec.min.{name} is above spec.max.{name}"

    def above_max(self, used: Amounts, wanted: Amounts) -> list[Excess]:
        """Return the resources that exceed the maximum. If there is one, it allows no unlisted cpu, memory or disk."""
        if self.max is None:
            return []
        excesses = above(self.max, used, wanted)
        return [one for one in excesses if one.resource in self.max or one.resource in _ALWAYS_LIMITED]


def _limits(spec: ElasticQuotaSpec) -> tuple[Amounts, Amounts]:
    """Return the minimum and the maximum. Raises QuantityError for an amount that cannot be used."""
    minimum, maximum = parsed(spec.min or {}), parsed(spec.max or {})
    for field, amounts in (("min", minimum), ("max", maximum)):
        for name, amount in amounts.items():
            if amount < 0:
                raise QuantityError(f"spec.{field}.{name} is negative")
            if amount >= LARGEST and field == "min":
                raise QuantityError(f"spec.min.{name} is too large")
    return minimum, maximum
