"""Asks the DRA allocator whether pods would get their devices on a node that other pods have left."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

import msgspec
import numpy as np
import numpy.typing as npt

from scheduler.devices.inventory import SLICES
from scheduler.plugins.dynamic_resources import extended
from scheduler.plugins.dynamic_resources.analysis import can_allocate
from scheduler.plugins.dynamic_resources.budget import Budget, SearchTimeoutError
from scheduler.plugins.dynamic_resources.claims import consumers
from scheduler.plugins.dynamic_resources.kinds import CLAIMS
from scheduler.simulate.devices.claims import used_claims

if TYPE_CHECKING:
    from collections.abc import Hashable, Iterator, Sequence

    from scheduler.api.devices import ResourceClaim
    from scheduler.api.objects import Pod
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState

_SECONDS: Final = 1.0
"""The time limit of one allocation."""


class Claims(NamedTuple):
    """A pod's devices. Pods with an equal `key` ask for the same ones.

    `wanted` are the claims to allocate on a new node, and `backed` has the class of each extended resource that needs
    one. `held` are the claims that its eviction releases. `kept` are the allocated ones that other pods use too.
    """

    pod: PodInfo
    key: bytes
    wanted: list[ResourceClaim]
    backed: dict[str, str]
    held: list[ResourceClaim]
    kept: list[ResourceClaim]

    @property
    def size(self) -> int:
        """The number of devices and shares that the pod's eviction releases."""
        return sum(len(claim.status.allocation.devices.results) for claim in self.held if claim.status.allocation)


class DeviceTrials:
    """Allocations in a cluster state, which must be the same at each call. `timed_out` is whether one gave up."""

    def __init__(self, state: ClusterState) -> None:
        self._state = state
        self._known: dict[Hashable, bool] = {}
        self._masks: dict[bytes, npt.NDArray[np.bool_]] = {}
        self.timed_out = False

    @property
    def are_local(self) -> bool:
        """Whether each device belongs to one node. Otherwise, a move from another node could free it."""
        return all(each.spec.node_name for each in self._state.objects.all(SLICES))

    def claims_of(self, pod: Pod, info: PodInfo) -> Claims | None:
        """Return the claims of a pod, or None if it needs no DRA device."""
        objects = self._state.objects
        found = (objects.get(CLAIMS.key, info.namespace, name) for name in dict.fromkeys(used_claims(pod)))
        claims, backed = [*filter(None, found)], extended.backed_resources(info.shape, objects)
        if not (claims or backed):
            return None
        allocated = [claim for claim in claims if claim.status.allocation is not None]
        held = [claim for claim in allocated if pod.spec.node_name and consumers(claim) <= {info.uid}]
        kept = [claim for claim in allocated if claim not in held]
        wanted = [claim for claim in claims if claim not in kept and not extended.is_generated(claim)]
        specs = [claim.spec for claim in (*wanted, extended.claim_for(info, backed)[0])]
        return Claims(info, msgspec.json.encode(specs), wanted, backed, held, kept)

    def mask(self, claims: Claims, size: int) -> npt.NDArray[np.bool_]:
        """Return, for the first `size` rows, whether the pod gets its devices there without any move."""
        if claims.key not in self._masks:
            live = self._state.nodes.live
            self._masks[claims.key] = np.array([live[row] and self.fit(row, [claims], ()) for row in range(size)])
        return self._masks[claims.key].copy()

    def fit(self, row: int, arriving: Sequence[Claims], leaving: Sequence[Claims]) -> bool:
        """Return whether all arriving pods get their devices on a node at once, after the others have left it."""
        # The members of a gang may share a claim.
        own = {(each.pod.namespace, claim.metadata.name) for each in arriving for claim in each.wanted}
        key = row, tuple(each.key for each in arriving), len(own), frozenset(each.pod.key for each in leaving)
        if key not in self._known:
            wanted = list({id(claim): claim for claim in self._wanted(row, arriving)}.values())
            released, node = [claim for each in leaving for claim in each.held], self._state.nodes.node(row)
            try:
                self._known[key] = not wanted or can_allocate(self._state, wanted, node, released, Budget(_SECONDS))
            except SearchTimeoutError:
                self._known[key], self.timed_out = False, True
        return self._known[key]

    def _wanted(self, row: int, arriving: Sequence[Claims]) -> Iterator[ResourceClaim]:
        table = self._state.nodes
        for each in arriving:
            yield from each.wanted
            if classes := {k: v for k, v in each.backed.items() if not table.allocatable[table.lookup(k), row]}:
                yield extended.claim_for(each.pod, classes)[0]
