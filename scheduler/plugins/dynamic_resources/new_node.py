"""Models the devices of a suggested node: those of an existing node, less what its DaemonSet pods take."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from scheduler.api.devices import ResourceClaimStatus
from scheduler.api.meta import ObjectMeta
from scheduler.devices.copies import NodeSlices
from scheduler.framework.explain.removal import is_of_node
from scheduler.plugins.dynamic_resources.kinds import CLAIMS, SLICES

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.api.devices import ResourceClaim
    from scheduler.cache.state import ClusterState


def devices_of_copy(state: ClusterState, like: str, new: str) -> Iterator[tuple[str, Any]]:
    """Yield (kind, object) for the slices of a copy of the node `like`, and the claims of its DaemonSet pods."""
    slices = NodeSlices(state.objects.all(SLICES.key), like).copy_to(new)
    yield from ((SLICES.key, each) for each in slices)
    pools = {(each.spec.driver, each.spec.pool.name.removeprefix(f"{new}/")): each.spec.pool.name for each in slices}
    for claim in _generated_for_daemons(state, like):
        if (allocation := claim.status.allocation) is None:
            continue
        local = (each for each in allocation.devices.results if (each.driver, each.pool) in pools)
        results = tuple(replace(each, pool=pools[each.driver, each.pool]) for each in local)
        allocation = replace(allocation, devices=replace(allocation.devices, results=results), node_selector=None)
        name = f"{claim.metadata.name}-{new}"
        metadata = ObjectMeta(name=name, namespace=claim.metadata.namespace, uid=name)
        yield CLAIMS.key, replace(claim, metadata=metadata, status=ResourceClaimStatus(allocation=allocation))


def _generated_for_daemons(state: ClusterState, node: str) -> Iterator[ResourceClaim]:
    for pod in state.pods.on_node(node):
        if is_of_node(pod) and not pod.terminating:
            names = [status.resource_claim_name for status in pod.claim_statuses]
            if pod.extended_claim_status is not None:
                names.append(pod.extended_claim_status.resource_claim_name)
            yield from filter(None, (state.objects.get(CLAIMS.key, pod.namespace, name) for name in names if name))
