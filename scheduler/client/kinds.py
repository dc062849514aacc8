"""The API resources that the scheduler reads, with their paths, types and selectors."""

from __future__ import annotations

import re
from dataclasses import dataclass
from functools import cache, lru_cache
from typing import TYPE_CHECKING, Any, Final, Generic, Protocol, TypeVar, cast
from urllib.parse import quote

from scheduler.api import objects
from scheduler.api.conditions import is_terminal
from scheduler.api.resources import resource_of

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.api.kinds import Kind

__all__ = [
    "CSI_DRIVERS",
    "CSI_NODES",
    "CSI_STORAGE_CAPACITIES",
    "DEVICE_CLASSES",
    "DEVICE_TAINT_RULES",
    "NAMESPACES",
    "NODES",
    "PERSISTENT_VOLUMES",
    "PERSISTENT_VOLUME_CLAIMS",
    "PODS",
    "POD_DISRUPTION_BUDGETS",
    "PRIORITY_CLASSES",
    "REPLICATION_CONTROLLERS",
    "REPLICA_SETS",
    "RESOURCE_CLAIMS",
    "RESOURCE_CLAIM_TEMPLATES",
    "RESOURCE_SLICES",
    "SERVICES",
    "STATEFUL_SETS",
    "STORAGE_CLASSES",
    "UNFINISHED_PODS",
    "VOLUME_ATTACHMENTS",
    "Key",
    "KubernetesObject",
    "Resource",
    "Selection",
    "resource",
]

CRD_FIX: Final = "install its CustomResourceDefinition or enable its API version"
RBAC_FIX: Final = "grant the rules that `berth config rbac` prints (chart value rbac.extraRules)"

#: Namespace (empty for cluster-wide objects) and name.
Key = tuple[str, str]


class KubernetesObject(Protocol):
    """An object with metadata, which is the only field that the client needs."""

    @property
    def metadata(self) -> objects.ObjectMeta:
        """Name, namespace, uid and resource version."""


T = TypeVar("T", bound=KubernetesObject)


@dataclass(frozen=True, slots=True)
class Resource(Generic[T]):
    """An API resource: its names, and the struct type that its objects are decoded into."""

    type: type[T]
    kind: str
    plural: str
    group: str
    version: str
    namespaced: bool

    @property
    def api_version(self) -> str:
        """The apiVersion of the objects, such as "v1" or "apps/v1"."""
        return f"{self.group}/{self.version}" if self.group else self.version

    def path(self, namespace: str = "", name: str = "", subresource: str = "") -> str:
        """Return the URL path of the collection, an object or its subresource, with names escaped."""
        path = _collection(self.group, self.version, self.plural, namespace if self.namespaced else "")
        if name:
            path = f"{path}/{name if _PLAIN.fullmatch(name) else quote(name, safe='')}"
        return f"{path}/{subresource}" if subresource else path

    def key(self, obj: T) -> Key:
        """Return the object's (namespace, name) key."""
        return (obj.metadata.namespace, obj.metadata.name)


_PLAIN: Final = re.compile(r"[a-z0-9.-]+")
"""Matches names that need no escaping. Nearly all do, and matching is ten times faster than quoting."""


@lru_cache(maxsize=1024)
def _collection(group: str, version: str, plural: str, namespace: str) -> str:
    start = f"/apis/{group}/{version}" if group else f"/api/{version}"
    return f"{start}/namespaces/{quote(namespace, safe='')}/{plural}" if namespace else f"{start}/{plural}"


def resource(type_: type[T]) -> Resource[T]:
    """Return the resource for an object type. Raises KeyError if the type is not an API object."""
    return cast("Resource[T]", _resource(cast("type[objects.Model]", type_)))


def resource_for_kind(kind: Kind[Any]) -> Resource[Any]:
    """Return the resource for a declared kind."""
    return _resource(kind.resource.type)


@cache
def _resource(type_: type[objects.Model]) -> Resource[Any]:
    names = resource_of(type_)
    return Resource(type_, names.kind, names.plural, names.group, names.version, names.namespaced)


@dataclass(frozen=True, slots=True)
class Selection(Generic[T]):
    """A subset of a resource's objects: selectors for the API server, and a predicate for the in-memory cluster."""

    field: str = ""
    label: str = ""
    matches: Callable[[T], bool] | None = None
    namespace: str = ""


def selection_for_kind(kind: Kind[Any]) -> Selection[Any] | None:
    """Return the selection of a kind that names a single object. RBAC can then be limited to that name."""
    if kind.only is None:
        return None
    namespace, name = kind.only
    return Selection(
        field=f"metadata.name={name}",
        matches=lambda item: (item.metadata.namespace, item.metadata.name) == (namespace, name),
        namespace=namespace,
    )


def _unfinished(pod: objects.Pod) -> bool:
    return not is_terminal(pod)


#: Non-terminal pods, with the selector of kube-scheduler's pod informer (pkg/scheduler/scheduler.go).
UNFINISHED_PODS: Selection[objects.Pod] = Selection(
    field="status.phase!=Succeeded,status.phase!=Failed", matches=_unfinished
)


PODS = resource(objects.Pod)
NODES = resource(objects.Node)
NAMESPACES = resource(objects.Namespace)
SERVICES = resource(objects.Service)
REPLICATION_CONTROLLERS = resource(objects.ReplicationController)
REPLICA_SETS = resource(objects.ReplicaSet)
STATEFUL_SETS = resource(objects.StatefulSet)
POD_DISRUPTION_BUDGETS = resource(objects.PodDisruptionBudget)
PRIORITY_CLASSES = resource(objects.PriorityClass)
PERSISTENT_VOLUMES = resource(objects.PersistentVolume)
PERSISTENT_VOLUME_CLAIMS = resource(objects.PersistentVolumeClaim)
STORAGE_CLASSES = resource(objects.StorageClass)
CSI_NODES = resource(objects.CSINode)
CSI_DRIVERS = resource(objects.CSIDriver)
CSI_STORAGE_CAPACITIES = resource(objects.CSIStorageCapacity)
VOLUME_ATTACHMENTS = resource(objects.VolumeAttachment)
RESOURCE_CLAIMS = resource(objects.ResourceClaim)
RESOURCE_SLICES = resource(objects.ResourceSlice)
DEVICE_CLASSES = resource(objects.DeviceClass)
DEVICE_TAINT_RULES = resource(objects.DeviceTaintRule)
RESOURCE_CLAIM_TEMPLATES = resource(objects.ResourceClaimTemplate)
