"""NodeDeclaredFeatures: a pod that needs a feature of the kubelet goes to nodes that declare it."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import numpy as np

from scheduler.api.resource_names import PIDS
from scheduler.cache.changes import Change
from scheduler.framework import names
from scheduler.framework.events import ActionType, EventHint, EventResource, QueueingHint
from scheduler.framework.interface import EnqueueExtensions, FilterPlugin, PreFilterPlugin
from scheduler.framework.status import SKIP, Status, error, unresolvable
from scheduler.framework.vector.by_value import ByValue

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable, Sequence

    from scheduler.api.objects import Node, PodSpec
    from scheduler.api.pod import Container, EphemeralContainer
    from scheduler.cache.nodes import NodeView
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.shapes import PodShape
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.handle import Handle
    from scheduler.framework.interface import Codes

NAME: Final = names.NODE_DECLARED_FEATURES
REASON: Final = "node(s) didn't match Pod's required features"

_UNMATCHED: Final = 1
_NOT_PREPARED: Final = 2
_MLDSA_KEYS: Final = ("MLDSA44", "MLDSA65", "MLDSA87")


def _restarts_all_containers(spec: PodSpec) -> bool:
    containers = (*spec.containers, *spec.init_containers)
    return any(rule.action == "RestartAllContainers" for c in containers for rule in c.restart_policy_rules)


def _has_user_namespace_on_host_network(spec: PodSpec) -> bool:
    return spec.host_network and spec.host_users is False


def _has_bind_mount_options(spec: PodSpec) -> bool:
    return any(mount.bind_mount_options for c in _all_containers(spec) for mount in c.volume_mounts)


def _chooses_cgroup_namespace(spec: PodSpec) -> bool:
    return any(c.host_cgroup_namespace is not None for c in (*spec.containers, *spec.init_containers))


def _has_cgroup_options(spec: PodSpec) -> bool:
    return any(c.security_context and c.security_context.has_cgroup_mount_mode() for c in _all_containers(spec))


def _has_oci_seccomp_profile(spec: PodSpec) -> bool:
    contexts = (spec.security_context, *(c.security_context for c in _all_containers(spec)))
    return any(context and context.has_oci_profile() for context in contexts)


def _is_isolated(spec: PodSpec) -> bool:
    return spec.pod_network == "Isolated"


def _limits_pids(spec: PodSpec) -> bool:
    return spec.resources is not None and PIDS in spec.resources.limits


def _has_mldsa_certificate(spec: PodSpec) -> bool:
    sources = (source for volume in spec.volumes if volume.projected for source in volume.projected.sources)
    return any(source.pod_certificate and source.pod_certificate.key_type in _MLDSA_KEYS for source in sources)


def _all_containers(spec: PodSpec) -> tuple[Container | EphemeralContainer, ...]:
    return (*spec.containers, *spec.init_containers, *spec.ephemeral_containers)


#: The features that a pod can need when it is scheduled (component-helpers, nodedeclaredfeatures/features). They
#: hold on every release, because an API server does not store the fields of a later one.
_NEEDS: Final[dict[str, Callable[[PodSpec], bool]]] = {
    "CgroupNamespacesSupport": _chooses_cgroup_namespace,
    "CgroupOptions": _has_cgroup_options,
    "NetworkIsolatedPods": _is_isolated,
    "PerPodPIDLimit": _limits_pids,
    "PodCertificateMLDSA": _has_mldsa_certificate,
    "RestartAllContainersOnContainerExits": _restarts_all_containers,
    "SecurityProfileOCI": _has_oci_seccomp_profile,
    "UserNamespacesHostNetworkSupport": _has_user_namespace_on_host_network,
    "VolumeBindMountOptions": _has_bind_mount_options,
}


class Needs:
    """The features that a shape needs; `unmet` is 1 for sets of features that lack any of them (uint8)."""

    __slots__ = ("features", "unmet")

    def __init__(self, spec: PodSpec) -> None:
        features = frozenset(feature for feature, needs in _NEEDS.items() if needs(spec))
        self.features = features
        self.unmet = ByValue(lambda declared: not features <= declared, np.uint8)


def needs_of(shape: PodShape) -> Needs:
    """Return the node features that a shape requires."""
    known: Needs | None = shape.common.get(NAME)
    if known is None:
        known = shape.common[NAME] = Needs(shape.pod.spec)
    return known


class NodeDeclaredFeatures(PreFilterPlugin, FilterPlugin, EnqueueExtensions):
    """Source: pkg/scheduler/framework/plugins/nodedeclaredfeatures/nodedeclaredfeatures.go.

    Without the feature gate of the same name it does nothing.
    """

    name = NAME
    sees_labels = False
    hints_see_labels = False
    depends = Change.FEATURES

    def __init__(self, *, enabled: bool) -> None:
        self._enabled = enabled

    def pre_filter(self, cycle: Cycle) -> Status | None:
        """Skip pods that need no feature. Filter fails unless this has run."""
        if not self._enabled:
            return SKIP
        needs = needs_of(cycle.shape)
        if not needs.features:
            return SKIP
        cycle.data[NAME] = needs
        return None

    def pre_filter_is_constant(self, cycle: Cycle) -> bool:
        """Return True: the result depends only on the shape."""
        del cycle
        return True

    def filter(self, cycle: Cycle, nodes: NodeView) -> Codes | None:
        """Return 1 for nodes that do not declare a required feature."""
        if not self._enabled:
            return None
        needs: Needs | None = cycle.data.get(NAME)
        if needs is None:
            return np.full(len(nodes), _NOT_PREPARED, np.uint8)
        return needs.unmet.gather(nodes.table.features, nodes.rows)

    def filter_key(self, cycle: Cycle) -> Hashable:
        """Key the cache by the required features and whether PreFilter ran."""
        return needs_of(cycle.shape).features, NAME in cycle.data

    def status(self, cycle: Cycle, code: int) -> Status:
        """Return the rejection, or the error that PreFilter did not run."""
        del cycle
        if code == _UNMATCHED:
            return unresolvable(REASON)
        return error(f'error reading "PreFilter{NAME}" from cycle-state: not found')

    def can_fail(self, cycle: Cycle) -> bool:
        """Return True only if PreFilter did not run."""
        return NAME not in cycle.data

    def events_to_register(self) -> Sequence[EventHint]:
        """Register for node additions, changes to declared features, and updates of the pod itself."""
        if not self._enabled:
            return []
        node_events = ActionType.ADD | ActionType.UPDATE_NODE_DECLARED_FEATURE
        return [
            EventHint(EventResource.NODE, node_events, self.after_node_change),
            EventHint(EventResource.TARGET_POD, ActionType.UPDATE, self.after_pod_update),
        ]

    def after_node_change(self, pod: PodInfo, old: Node | None, new: Node) -> QueueingHint:
        """Requeue if the node is new or its declared features changed."""
        del pod
        unchanged = old is not None and old.status.declared_features == new.status.declared_features
        return QueueingHint.SKIP if unchanged else QueueingHint.QUEUE

    def after_pod_update(self, pod: PodInfo, old: PodInfo, new: PodInfo) -> QueueingHint:
        """Requeue if the pod's required features changed."""
        del pod
        unchanged = needs_of(old.shape).features == needs_of(new.shape).features
        return QueueingHint.SKIP if unchanged else QueueingHint.QUEUE


def make(args: Any, handle: Handle) -> NodeDeclaredFeatures:
    """Create the plugin. It takes no arguments."""
    del args
    return NodeDeclaredFeatures(enabled=handle.feature_enabled(NAME))
