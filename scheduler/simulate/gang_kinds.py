"""Describes how the three kinds of PodGroup appear in a simulation's input, without importing their schedulers."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from msgspec.structs import replace

from scheduler.api.kinds import Kind
from scheduler.api.meta import Int32, Model
from scheduler.api.pod_groups import POD_GROUPS
from scheduler.api.type_names import COSCHEDULING_GANGS, KUBERNETES_GANGS, VOLCANO_GANGS
from scheduler.simulate.inputs.ignored_groups import GROUP_ANNOTATION

if TYPE_CHECKING:
    from scheduler.api.objects import Pod

_LABEL: Final = f"{COSCHEDULING_GANGS}/pod-group"


class _Spec(Model, frozen=True, kw_only=True):
    min_member: Int32 = 0


class _SizedGroup(Model, frozen=True, kw_only=True):
    """The field that the PodGroups of Coscheduling and Volcano share, under the name that Kubernetes' has."""

    spec: _Spec = _Spec()

    @property
    def min_count(self) -> int:
        return self.spec.min_member


GROUP_KINDS: Final[dict[str, Kind[Any]]] = {
    KUBERNETES_GANGS: POD_GROUPS,
    COSCHEDULING_GANGS: Kind(
        f"{COSCHEDULING_GANGS}/v1alpha1", "PodGroup", "podgroups", optional=True, type=_SizedGroup
    ),
    VOLCANO_GANGS: Kind(f"{VOLCANO_GANGS}/v1beta1", "PodGroup", "podgroups", optional=True, type=_SizedGroup),
}
"""The kinds of PodGroup by API group. Each is read as a struct with `min_count`."""

NEEDS: Final = {
    KUBERNETES_GANGS: "--feature-gates GenericWorkload=true",
    COSCHEDULING_GANGS: "a --config that enables the plugin Coscheduling",
    VOLCANO_GANGS: "--volcano-conf FILE",
}
"""The flag that enables each kind of gang."""


def groups_of(pod: Pod) -> dict[str, str]:
    """Return the name of each PodGroup that a pod or template refers to, by API group."""
    named = pod.spec.scheduling_group
    names = {
        KUBERNETES_GANGS: named.pod_group_name if named is not None else "",
        COSCHEDULING_GANGS: pod.metadata.labels.get(_LABEL),
        VOLCANO_GANGS: pod.metadata.annotations.get(GROUP_ANNOTATION),
    }
    return {api_group: name for api_group, name in names.items() if name}


def in_group(pod: Pod, api_group: str, name: str) -> Pod:
    """Return a member or its template, changed to refer to another PodGroup of the same kind."""
    meta = pod.metadata
    if api_group == COSCHEDULING_GANGS:
        return replace(pod, metadata=replace(meta, labels={**meta.labels, _LABEL: name}))
    if api_group == VOLCANO_GANGS:
        return replace(pod, metadata=replace(meta, annotations={**meta.annotations, GROUP_ANNOTATION: name}))
    assert pod.spec.scheduling_group is not None
    named = replace(pod.spec.scheduling_group, pod_group_name=name)
    return replace(pod, spec=replace(pod.spec, scheduling_group=named))
