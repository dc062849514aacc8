"""Describes a pod's quota, and suggests the limits that would admit the pod."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.contrib.capacity_scheduling.quota import ELASTIC_QUOTAS, Excess
from scheduler.sdk import Suggestion
from scheduler.sdk.resources import exact_quantity

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.contrib.capacity_scheduling.ledger import Demand, Ledger

_COST: Final = 40
_NAMED_BORROWERS: Final = 3


def facts(ledger: Ledger, namespace: str, demand: Demand) -> Iterator[str]:
    """Yield a sentence for each limit that the pod would exceed, and for the largest borrowers."""
    quota = ledger.quotas[namespace]
    for excess in ledger.above_max(namespace, demand.in_quota):
        unlisted = "" if excess.resource in (quota.max or {}) else f" (spec.max does not list {excess.resource})"
        yield f"ElasticQuota {quota.key} {_sum(excess, 'uses', 'its max')}{unlisted}"
    shortages = ledger.above_total(demand.overall)
    for excess in shortages:
        yield f"all ElasticQuotas together {_sum(excess, 'use', 'the sum of their mins')}"
    short = {excess.resource for excess in shortages}
    loans = [(one, other) for name, other in ledger.quotas.items() for one in ledger.borrowed(name)]
    loans = [loan for loan in loans if loan[0].resource in short]
    loans.sort(key=lambda loan: (loan[0].resource, loan[0].limit - loan[0].used, loan[1].key))
    for (resource, used, _, limit), other in loans[:_NAMED_BORROWERS]:
        amounts = f"{exact_quantity(resource, used)} with a min of {exact_quantity(resource, limit)}"
        yield f"ElasticQuota {other.key} borrows {resource}: it uses {amounts}"
    if demand.guaranteed:
        yield f"ElasticQuota {quota.key} stays within its min with this pod, so it may reclaim from borrowers"
    else:
        yield f"ElasticQuota {quota.key} exceeds its min with this pod, so it may preempt only its own pods"


def _sum(excess: Excess, verb: str, limit_name: str) -> str:
    used, wanted, limit = (exact_quantity(excess.resource, amount) for amount in excess[1:])
    return f"{verb} {used} {excess.resource}; {wanted} more would exceed {limit_name}, {limit}"


def suggestions(ledger: Ledger, namespace: str, demand: Demand) -> Iterator[Suggestion]:
    """Yield the smallest increase of the pod's own quota that admits it, if one is needed."""
    quota = ledger.quotas[namespace]
    needed = {
        "max": {one.resource: one.used + one.wanted for one in ledger.above_max(namespace, demand.in_quota)},
        "min": {
            one.resource: quota.min.get(one.resource, 0) + one.used + one.wanted - one.limit
            for one in ledger.above_total(demand.overall)
        },
    }
    for name, amount in needed["min"].items():  # A min counts only up to the max.
        if amount > (quota.max or {}).get(name, amount):
            needed["max"][name] = max(amount, needed["max"].get(name, 0))
    patch = {
        field: {name: exact_quantity(name, amount) for name, amount in amounts.items()}
        for field, amounts in needed.items()
        if amounts
    }
    if not patch:
        return
    manifest = msgspec.to_builtins(quota.source)
    for field, texts in patch.items():
        manifest["spec"][field] = {**(manifest["spec"][field] or {}), **texts}
    raised = {f"{field}.{name}": text for field, texts in patch.items() for name, text in texts.items()}
    changes = " and ".join(f"{path} to {text}" for path, text in raised.items())
    body = json.dumps({"spec": patch}, separators=(",", ":"))
    yield Suggestion(
        kind="raiseElasticQuota",
        details={"quota": quota.key, **raised},
        cost=_COST,
        what=lambda _: f"raising {changes} in ElasticQuota {quota.key}",
        objects=((ELASTIC_QUOTAS.key, ELASTIC_QUOTAS.stored(manifest)),),
        kubectl=[["patch", "elasticquota", quota.source.metadata.name, "-n", namespace, "--type=merge", "-p", body]],
    )
