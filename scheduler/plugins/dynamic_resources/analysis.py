"""Finds the request that a node's devices cannot serve, and the reason against each device."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np
from msgspec.structs import replace

from scheduler.api.devices import ResourceClaimStatus
from scheduler.devices.requests import AllocationError, Cause
from scheduler.devices.search import Search
from scheduler.devices.state import devices_of
from scheduler.framework.explain.trials import with_objects
from scheduler.plugins.dynamic_resources.budget import Budget, SearchTimeoutError
from scheduler.plugins.dynamic_resources.evaluation import SHORTAGES
from scheduler.plugins.dynamic_resources.kinds import CLAIMS
from scheduler.plugins.dynamic_resources.plugin import NAME

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.api.devices import ResourceClaim
    from scheduler.api.objects import Node
    from scheduler.cache.objects import Name
    from scheduler.cache.state import ClusterState
    from scheduler.devices.pools import PoolDevice, PoolView
    from scheduler.devices.requests import Rejection, Request
    from scheduler.devices.state import Devices
    from scheduler.framework.explain.survey import Rows, Survey
    from scheduler.plugins.dynamic_resources.evaluation import Evaluation

_MAX_SEARCHES: Final = 256
_SECONDS: Final = 1.0
_EXTRA_SECONDS: Final = 0.5
_MEMO: Final = f"{NAME}/shortages"
MISMATCHES: Final = frozenset({Cause.CLASS_SELECTOR, Cause.OTHER_NODE})
"""The causes that make a device irrelevant to a request, rather than unavailable."""


class Shortfall(NamedTuple):
    """One alternative of the failing request: the devices it needs, those it could have, and the rejected ones."""

    request: Request
    needed: int
    usable: int
    rejected: dict[PoolDevice, Rejection]

    @property
    def causes(self) -> Counter[Cause]:
        """The number of the class's devices that each cause rejects first."""
        return Counter(rejection.cause for rejection in self.rejected.values() if rejection.cause not in MISMATCHES)

    @property
    def cause(self) -> Cause | None:
        """The cause that the devices closest to serving the request have, or None if none was rejected."""
        causes = self.causes
        return max(causes, key=lambda cause: (cause is not Cause.SELECTOR, causes[cause]), default=None)

    @property
    def relevant(self) -> int:
        """The number of the node's devices that belong to the request's class."""
        return self.usable + self.causes.total()


class Shortage(NamedTuple):
    """Why the nodes in `rows`, whose devices are alike, are rejected. The details are those of the first."""

    rows: Rows
    shortfalls: list[Shortfall]
    unusable_pools: list[PoolView]


def evaluation_of(survey: Survey) -> Evaluation | None:
    """Return the plugin's evaluation of the pod, or None if it needs no device or was rejected before Filter."""
    attempt = survey.cycle.data.get(NAME)
    return None if attempt is None else attempt.evaluation


def shortages(survey: Survey) -> list[Shortage]:
    """Return the shortages, starting with the nodes that have the fewest other obstacles. The search is bounded."""
    found: list[Shortage] | None = survey.cycle.data.get(_MEMO)
    if found is not None:
        return found
    found = survey.cycle.data[_MEMO] = []
    evaluation, codes = evaluation_of(survey), survey.codes.get(NAME)
    if evaluation is None or codes is None:
        return found
    rows = np.flatnonzero(survey.live & np.isin(codes, SHORTAGES))
    rows = rows[np.argsort(survey.obstacles[rows], kind="stable")]
    evaluation.devices.groups.sync()
    alike: dict[object, list[int]] = {}
    for row, group in zip(rows.tolist(), evaluation.devices.groups.ids(rows).tolist(), strict=True):
        alike.setdefault((group, *evaluation.classes_on(row)), []).append(row)
    budget = Budget(_SECONDS)
    for members in list(alike.values())[:_MAX_SEARCHES]:
        try:
            found += _shortage(evaluation, members, budget)
        except SearchTimeoutError:
            break
    return found


def _shortage(evaluation: Evaluation, rows: list[int], budget: Budget) -> list[Shortage]:
    search = evaluation.search(rows[0], budget, explain=True)
    try:
        if search.run():
            return []
    except AllocationError:
        return []
    assert search.rejections is not None
    total = sum(len(view.devices) for view in search.views)
    claim, index = search.furthest
    shortfalls = []
    for request in search.requests[claim][index]:
        rejected = search.rejections.get(request, {})
        shortfalls.append(Shortfall(request, search.needed(request), total - len(rejected), rejected))
    unusable = [view for view in search.views if view.state or view.unsupported]
    return [Shortage(np.array(rows, np.intp), shortfalls, unusable)]


def extra_budget(survey: Survey) -> Budget:
    """Return the time limit that all further analysis of a survey's shortages shares."""
    budget: Budget = survey.cycle.data.setdefault(f"{NAME}/budget", Budget(_EXTRA_SECONDS))
    return budget


class Probe:
    """Searches one node with hypothetical changes."""

    def __init__(self, survey: Survey, row: int) -> None:
        evaluation = evaluation_of(survey)
        assert evaluation is not None
        self._state, self._devices = survey.state, evaluation.devices
        self._budget = extra_budget(survey)
        search = evaluation.search(row, self._budget)
        self._node, self._views = search.node, search.views
        self.claims = search.claims
        """The pod's claims that need devices."""

    def holders(self) -> list[ResourceClaim]:
        """Return the claims that hold devices of the node's pools, those with the most devices first."""
        held = held_devices(self._devices, self._views)
        return [
            claim
            for name in sorted(held, key=lambda name: (-held[name], name))
            if (claim := self._state.objects.get(CLAIMS.key, *name))
        ]

    def fits(self, released: Iterable[ResourceClaim], claims: Sequence[ResourceClaim] | None = None) -> bool:
        """Return whether the pod's claims, or `claims`, fit once others are released. Raises SearchTimeoutError."""
        return can_allocate(self._state, claims or self.claims, self._node, released, self._budget)


def can_allocate(
    state: ClusterState, claims: Sequence[ResourceClaim], node: Node, released: Iterable[ResourceClaim], budget: Budget
) -> bool:
    """Return whether claims fit on a node once others are released. Raises SearchTimeoutError."""
    budget.tick()
    devices = devices_of(state)
    # Restoring a claim is no new allocation, so a conflict that it has must not be reported again.
    report, devices.usage.on_stored = devices.usage.on_stored, lambda _claim: None
    try:
        with with_objects(state, [deallocated(claim) for claim in released]):
            return Search(devices, claims, node, budget.tick).run()
    except AllocationError:
        return False
    finally:
        devices.usage.on_stored = report


def held_devices(devices: Devices, views: Iterable[PoolView]) -> Counter[Name]:
    """Return how many devices of these pools each claim holds."""
    uses = (use for view in views for uses in devices.usage.of(view.id).values() for use in uses)
    return Counter(use.claim for use in uses if use.stored)


def deallocated(claim: ResourceClaim) -> tuple[str, ResourceClaim]:
    """Return the (kind, object) pair of a claim without its allocation."""
    return CLAIMS.key, replace(claim, status=ResourceClaimStatus())
