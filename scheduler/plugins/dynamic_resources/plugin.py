"""A partial DynamicResources: pods without devices pass, and all others are rejected with a reason."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import numpy as np

from scheduler.api.kinds import built_in
from scheduler.api.requests import incoming_requests
from scheduler.api.resource_names import is_extended
from scheduler.framework import names
from scheduler.framework.events import ActionType, EventHint, EventResource
from scheduler.framework.interface import (
    EnqueueExtensions,
    FilterPlugin,
    PostFilterPlugin,
    PostFilterResult,
    PreBindPlugin,
    PreEnqueuePlugin,
    PreFilterPlugin,
    ReservePlugin,
    ScorePlugin,
)
from scheduler.framework.status import SKIP, PluginError, Status, error, unresolvable, unschedulable
from scheduler.framework.vector import device_classes
from scheduler.version import __version__

if TYPE_CHECKING:
    from collections.abc import Hashable, Sequence

    from scheduler.cache.nodes import NodeView
    from scheduler.cache.objects import ObjectStore
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.shapes import PodShape
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.handle import Handle
    from scheduler.framework.interface import Codes, Scores

NAME: Final = names.DYNAMIC_RESOURCES

_RELEASE: Final = __version__.rpartition(".")[0]
_REFUSED: Final = 1
_NOT_PREPARED: Final = 2


def device_resources(shape: PodShape) -> tuple[str, ...]:
    """Return the requested resources that a DeviceClass could back."""
    known: tuple[str, ...] | None = shape.common.get(NAME)
    if known is None:
        requests = incoming_requests(shape.pod)
        known = shape.common[NAME] = tuple(
            sorted(
                name
                for name, amount in requests.items()
                if amount and (is_extended(name) or name.startswith(device_classes.IMPLICIT_PREFIX))
            )
        )
    return known


def refusal(shape: PodShape, objects: ObjectStore) -> Status | None:
    """Return the rejection for a pod that needs devices, or None."""
    claims = shape.pod.spec.resource_claims
    if claims:
        text = f'Berth {_RELEASE} does not place pods that use resourceclaims yet (claim "{claims[0].name}")'
        return unresolvable(text)
    for resource in device_resources(shape):
        if device_classes.is_backed(resource, objects):
            return unresolvable(
                f"Berth {_RELEASE} does not place pods that use extended resources backed by a DeviceClass yet "
                f'(resource "{resource}")'
            )
    return None


class DynamicResources(
    PreEnqueuePlugin,
    PreFilterPlugin,
    FilterPlugin,
    PostFilterPlugin,
    ScorePlugin,
    ReservePlugin,
    PreBindPlugin,
    EnqueueExtensions,
):
    """Source: pkg/scheduler/framework/plugins/dynamicresources/dynamicresources.go."""

    name = NAME
    watches = built_in("DeviceClass", optional=True)
    sees_labels = False
    hints_see_labels = False
    may_fail = True
    bounded = True

    def pre_enqueue(self, pod: PodInfo) -> Status | None:
        """Admit every pod, so that a pod with claims gets a rejection message."""
        del pod
        return None

    def pre_filter(self, cycle: Cycle) -> Status:
        """Reject pods that need devices and skip all others."""
        cycle.data[NAME] = True
        return refusal(cycle.shape, cycle.state.objects) or SKIP

    def pre_filter_is_constant(self, cycle: Cycle) -> bool:
        """Return True unless a DeviceClass could back a requested resource."""
        return not device_resources(cycle.shape)

    def filter(self, cycle: Cycle, nodes: NodeView) -> Codes | None:
        """Fail every node. This runs only if PreFilter is disabled, so that device requests are never ignored."""
        refused = refusal(cycle.shape, cycle.state.objects) is not None
        return np.full(len(nodes), _REFUSED if refused else _NOT_PREPARED, np.uint8)

    def status(self, cycle: Cycle, code: int) -> Status:
        """Return the rejection, or the error that PreFilter did not run."""
        refused = refusal(cycle.shape, cycle.state.objects) if code == _REFUSED else None
        return refused or error("not found")

    def epoch(self, cycle: Cycle) -> Hashable:
        """Return the version of the DeviceClasses, if one could back a requested resource."""
        return cycle.state.objects.version(device_classes.KIND) if device_resources(cycle.shape) else None

    def epoch_is_constant(self, cycle: Cycle) -> bool:
        """Return True unless a DeviceClass could back a requested resource."""
        return not device_resources(cycle.shape)

    def post_filter(self, cycle: Cycle) -> PostFilterResult:
        """Return Unschedulable, as there is no claim to deallocate, or an error if PreFilter did not run."""
        return PostFilterResult(unschedulable() if NAME in cycle.data else error("not found"))

    def score(self, cycle: Cycle, nodes: NodeView) -> Scores:
        """Score every node 0. Raises PluginError if PreFilter did not run."""
        if NAME not in cycle.data:
            raise PluginError(f'running Score plugins: plugin "{NAME}" failed with: not found')
        return np.zeros(len(nodes), np.int64)

    def score_key(self, cycle: Cycle) -> Hashable:
        """Share one key among all pods that need no devices; no other pod reaches scoring."""
        return None if device_resources(cycle.shape) else ()

    def reserve(self, cycle: Cycle, node: str) -> Status | None:
        """Do nothing: the pod has no devices."""
        del cycle, node
        return None

    def unreserve(self, cycle: Cycle, node: str) -> None:
        """Do nothing: the pod has no devices."""
        del cycle, node

    def pre_bind_pre_flight(self, cycle: Cycle, node: str) -> Status:
        """Skip PreBind: the pod has no devices."""
        del cycle, node
        return SKIP

    async def pre_bind(self, cycle: Cycle, node: str) -> Status | None:
        """Do nothing: the pod has no devices."""
        del cycle, node
        return None

    def events_to_register(self) -> Sequence[EventHint]:
        """Register for DeviceClass deletions and updates, which may leave a resource without a class."""
        return [EventHint(EventResource.DEVICE_CLASS, ActionType.DELETE | ActionType.UPDATE)]


def make(args: Any, handle: Handle) -> DynamicResources:
    """Create the plugin. Its arguments apply only to devices and are ignored."""
    del args, handle
    return DynamicResources()
