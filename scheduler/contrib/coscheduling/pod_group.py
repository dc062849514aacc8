"""The PodGroup of scheduler-plugins (apis/scheduling/v1alpha1)."""

from typing import Final

import msgspec

from scheduler.sdk import Int32, Kind, ObjectMeta
from scheduler.sdk.resources import ResourceList

LABEL: Final = "scheduling.x-k8s.io/pod-group"

GroupKey = tuple[str, str]
"""A group's namespace and name."""


class PodGroupSpec(msgspec.Struct, frozen=True, rename="camel"):
    """An empty `min_resources` still checks the pod limits of the nodes; None checks nothing."""

    min_member: Int32 = 0
    min_resources: ResourceList | None = None
    schedule_timeout_seconds: Int32 | None = None


class PodGroup(msgspec.Struct, frozen=True):
    """The fields that scheduling reads."""

    metadata: ObjectMeta
    spec: PodGroupSpec = PodGroupSpec()


POD_GROUPS: Final = Kind("scheduling.x-k8s.io/v1alpha1", "PodGroup", "podgroups", type=PodGroup)
