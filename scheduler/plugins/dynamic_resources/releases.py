"""Suggests ending the fewest pods whose claims hold the devices that a pod needs."""

from __future__ import annotations

from bisect import bisect_left
from contextlib import suppress
from itertools import accumulate
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from scheduler.devices.requests import Cause, claim_key
from scheduler.devices.state import devices_of
from scheduler.framework.explain.removal import can_remove
from scheduler.framework.explain.suggestion import Suggestion
from scheduler.framework.explain.trials import fewest
from scheduler.framework.explain.wording import listed
from scheduler.plugins.dynamic_resources.analysis import Probe, deallocated, held_devices, shortages
from scheduler.plugins.dynamic_resources.budget import SearchTimeoutError
from scheduler.plugins.dynamic_resources.claims import consumers
from scheduler.plugins.dynamic_resources.kinds import CLAIMS

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.api.devices import ResourceClaim
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.framework.explain.suggestion import Option
    from scheduler.framework.explain.survey import Survey

_COST: Final = 55
_MAX_RELEASED: Final = 8
_MAX_ESTIMATED: Final = 1024
_MAX_SEARCHED: Final = 8
"""How many nodes get an estimate of the claims to release, and how many of the best are then searched."""
_OCCUPIED: Final = frozenset((Cause.IN_USE, Cause.COUNTER, Cause.CAPACITY))


class _Holder(NamedTuple):
    """The pods that must end for a claim to be released, and all the claims that their end releases."""

    pods: tuple[PodInfo, ...]
    claims: tuple[ResourceClaim, ...]


def releases(survey: Survey) -> Option:
    """Return the smallest release on each of the most promising nodes, the smallest first."""
    found: list[tuple[int, Suggestion]] = []
    with suppress(SearchTimeoutError):
        for row in _promising_rows(survey):
            holders = _fewest_holders(survey, Probe(survey, row))
            found += [(int(survey.obstacles[row]), _release(holders))] if holders else []
    found.sort(key=lambda item: (item[0], item[1].cost, max((pod.priority for pod in item[1].gone), default=0)))
    return tuple(change for _, change in found)


def released_by(state: ClusterState, pods: Iterable[PodInfo]) -> list[tuple[str, Any]]:
    """Return the claims that only these pods use as (kind, object) pairs, without their allocations."""
    return [deallocated(claim) for claim in _claims_of(state, list(pods))]


def _claims_of(state: ClusterState, pods: Sequence[PodInfo]) -> list[ResourceClaim]:
    names = {(pod.namespace, name): None for pod in pods for name in pod.claim_names.values() if name}
    names |= {(pod.namespace, one.resource_claim_name): None for pod in pods if (one := pod.extended_claim_status)}
    claims, uids = filter(None, (state.objects.get(CLAIMS.key, *name) for name in names)), {pod.uid for pod in pods}
    return [claim for claim in claims if claim.status.allocation is not None and consumers(claim) <= uids]


def _promising_rows(survey: Survey) -> list[int]:
    """Return the nodes on which the fewest claims hold as many devices as are missing.

    Nodes with the same free devices differ in that, so they are ranked one by one.
    """
    devices = devices_of(survey.state)
    ranked: list[tuple[int, int, int, int]] = []
    for shortage in shortages(survey):
        for shortfall in shortage.shortfalls:
            if _OCCUPIED.isdisjoint(shortfall.causes) or shortfall.relevant < shortfall.needed:
                continue
            drivers = {entry.pool.driver for entry, one in shortfall.rejected.items() if one.cause in _OCCUPIED}
            for row in shortage.rows[: max(_MAX_ESTIMATED - len(ranked), 1)].tolist():
                views = devices.inventory.views(survey.state.nodes.node(row))
                held = held_devices(devices, (view for view in views if view.id.driver in drivers))
                freed = list(accumulate(sorted(held.values(), reverse=True)))
                estimate = bisect_left(freed, shortfall.needed - shortfall.usable)
                ranked.append((int(survey.obstacles[row]), estimate, len(held), row))
    return list(dict.fromkeys(row for *_, row in sorted(ranked)))[:_MAX_SEARCHED]


def _fewest_holders(survey: Survey, probe: Probe) -> Sequence[_Holder]:
    """Return the fewest holders whose end lets the pod's claims fit; none if there is no such set, or it is large."""

    def is_enough(some: Iterable[_Holder]) -> bool:
        return probe.fits({claim_key(claim): claim for one in some for claim in one.claims}.values())

    found = filter(None, (_holder(survey, claim) for claim in probe.holders()))
    holders = sorted(
        {one.pods or claim_key(one.claims[0]): one for one in found}.values(), key=lambda one: len(one.pods)
    )
    if not holders or not is_enough(holders):
        return ()
    needed = holders[: bisect_left(range(len(holders)), True, lo=1, key=lambda end: is_enough(holders[:end]))]
    for holder in needed[-2::-1]:
        if is_enough(rest := [one for one in needed if one is not holder]):
            needed = rest
    smallest = fewest(holders, needed, is_enough)
    return smallest if len(smallest) <= _MAX_RELEASED else ()


def _holder(survey: Survey, claim: ResourceClaim) -> _Holder | None:
    """Return what releasing a claim takes, or None if one of its pods should not be removed."""
    pods = tuple(filter(None, map(survey.state.pods.get, sorted(consumers(claim)))))
    if not all(can_remove(pod, survey.pod) for pod in pods):
        return None
    others = (one for one in _claims_of(survey.state, pods) if one is not claim)
    return _Holder(pods, (claim, *others))


def _release(holders: Sequence[_Holder]) -> Suggestion:
    claims = {claim_key(claim): claim for one in holders for claim in one.claims}
    pods = {pod.key: pod for one in holders for pod in one.pods}
    words = f"releasing the devices of claim{'s' if len(claims) > 1 else ''} {listed(sorted(claims))}"
    details = {"claims": ",".join(sorted(claims))}
    if pods:
        words += f" by ending {listed(sorted(pods))}"
        details["pods"] = ",".join(sorted(pods))
    return Suggestion(
        kind="releaseClaims",
        details=details,
        cost=_COST + max(len(pods), len(holders)),
        what=lambda _: words,
        gone=tuple(pods.values()),
        objects=tuple(map(deallocated, claims.values())),
    )
