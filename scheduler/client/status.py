"""Pod status patches, and their merging and encoding."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

import msgspec

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.api.objects import PodCondition

__all__ = ["StatusPatch"]


@dataclass(slots=True)
class StatusPatch:
    """The fields to set in a pod's status. A ``nominated_node_name`` of None leaves the nomination unchanged."""

    namespace: str
    name: str
    uid: str
    conditions: dict[str, PodCondition]
    nominated_node_name: str | None = None

    @classmethod
    def of(
        cls, namespace: str, name: str, uid: str, conditions: Sequence[PodCondition], nominated: str | None
    ) -> StatusPatch:
        """Build a patch from the arguments of ``Writer.patch_pod_status``."""
        return cls(namespace, name, uid, {condition.type: condition for condition in conditions}, nominated)

    def merge(self, later: StatusPatch) -> None:
        """Merge ``later`` into this patch. Its fields take precedence.

        Follows PodStatusPatchCall.Merge in pkg/scheduler/framework/api_calls/pod_status_patch.go.
        """
        self.conditions |= later.conditions
        if later.nominated_node_name is not None:
            self.nominated_node_name = later.nominated_node_name

    def body(self, present: Sequence[str] = (), *, resource_version: str = "") -> bytes:
        """Encode the strategic merge patch, with the UID and any ``resource_version`` as preconditions.

        Empty strings are sent as null, which clears the field. If ``present`` lists the pod's current condition types,
        they keep their order and new ones are appended, as in kube-scheduler. Otherwise the API server puts new ones
        first.
        """
        status: dict[str, object] = {}
        if self.conditions:
            status["conditions"] = [_condition(condition) for condition in self.conditions.values()]
        if present:
            order = dict.fromkeys([*present, *self.conditions])
            status["$setElementOrder/conditions"] = [{"type": kind} for kind in order]
        if self.nominated_node_name is not None:
            status["nominatedNodeName"] = self.nominated_node_name or None
        metadata = {"uid": self.uid, "resourceVersion": resource_version} if resource_version else {"uid": self.uid}
        return msgspec.json.encode({"metadata": metadata, "status": status})


def _condition(condition: PodCondition) -> dict[str, object]:
    body: dict[str, object] = {
        "type": condition.type,
        "status": condition.status,
        "reason": condition.reason or None,
        "message": condition.message or None,
        "observedGeneration": condition.observed_generation or None,
    }
    if condition.last_transition_time is not None:
        body["lastTransitionTime"] = condition.last_transition_time
    return body
