"""Converts objects to JSON values with only the fields that scheduling reads, optionally anonymized."""

from __future__ import annotations

from collections.abc import Callable
from functools import cache
from typing import TYPE_CHECKING, Any, Final, TypeAlias

import msgspec
from msgspec import inspect

from scheduler.api import vgpu
from scheduler.api.claims import BETA_CLASS, BIND_COMPLETED, BOUND_BY_CONTROLLER, SELECTED_NODE
from scheduler.api.csi_migration import MIGRATED_PLUGINS
from scheduler.api.eviction import EVICTION_ANNOTATIONS
from scheduler.api.volcano import POD_ANNOTATIONS, SCHEDULER_NAME, SLA_WAITING_TIME
from scheduler.simulate.devices.claims import EXTENDED_CLAIM, POD_CLAIM_NAME
from scheduler.simulate.whatif.pods import DELETION_COST, MIRROR

if TYPE_CHECKING:
    from collections.abc import Mapping


Rename: TypeAlias = Callable[[Any, Any], Any]
"""A rule that maps (the containing struct, the field's value) to the value to write."""

ANNOTATIONS: Final = frozenset(
    {BETA_CLASS, BIND_COMPLETED, BOUND_BY_CONTROLLER, SELECTED_NODE, MIGRATED_PLUGINS, DELETION_COST, MIRROR}
    | {"storageclass.kubernetes.io/is-default-class", "storageclass.beta.kubernetes.io/is-default-class"}
    | {"batch.kubernetes.io/job-completion-index", POD_CLAIM_NAME, EXTENDED_CLAIM}
    | {"preemption-toleration.scheduling.x-k8s.io/minimum-preemptable-priority"}
    | {"preemption-toleration.scheduling.x-k8s.io/toleration-seconds"}
    | EVICTION_ANNOTATIONS
)
"""The annotations that scheduling, what-if changes or plans depend on. Others may hold any data."""
_VOLCANO_ANNOTATIONS: Final = POD_ANNOTATIONS | {
    SCHEDULER_NAME,
    SLA_WAITING_TIME,
    *vgpu.POD_ANNOTATIONS,
    vgpu.REGISTER,
    "sla-waiting-time",
    "volcano.sh/nodegroup-resource-limits",
    *(f"volcano.sh/task-topology-{name}" for name in ("affinity", "anti-affinity", "task-order")),
}
"""Annotations that are also kept, except when anonymizing, because they name groups and queues."""

LEFT_OUT: Final = frozenset(
    {
        "AllocatedDeviceStatus.data",
        "AllocatedDeviceStatus.network_data",
        "AzureFileVolumeSource.secret_name",
        "AzureFileVolumeSource.secret_namespace",
        "AzureFileVolumeSource.share_name",
        "CSINodeDriver.node_id",
        "ContainerPort.name",
        "DeviceCondition.message",
        "DeviceCondition.reason",
        "NodeCondition.reason",
        "NodeSpec.provider_id",
        "ObjectMeta.finalizers",
        "ObjectMeta.generate_name",
        "ObjectMeta.resource_version",
        "ObjectReference.resource_version",
        "OpaqueDeviceConfiguration.parameters",
        "PodCondition.message",
        "StorageClass.parameters",
        "Taint.time_added",
        "VsphereVirtualDiskVolumeSource.storage_policy_id",
        "VsphereVirtualDiskVolumeSource.storage_policy_name",
    }
)
"""Fields ("Type.field") that are decoded, but on which no decision depends."""


class Trimmer:
    """Converts objects to JSON values, omitting fields that have their default value.

    `renames` has the rules that change values, by field ("Type.field"). `fallback` returns the rule for any other
    field. A value without a rule is written unchanged. `keep_annotation` selects, by key and value, among the
    annotations that Berth does not read.
    """

    def __init__(
        self,
        renames: Mapping[str, Rename] | None = None,
        *,
        fallback: Callable[[str], Rename] | None = None,
        keep_annotation: Callable[[str, str], bool] = lambda _key, _value: False,
    ) -> None:
        self._fallback = fallback
        self._keep_annotation = keep_annotation
        self._renames = renames or {}
        self._plans: dict[type[msgspec.Struct], list[_Step]] = {}

    def value(self, item: msgspec.Struct) -> dict[str, Any]:
        """Return the JSON value of an object, without apiVersion and kind."""
        return self._trimmed(item)

    def _trimmed(self, item: msgspec.Struct) -> dict[str, Any]:
        found: dict[str, Any] = {}
        plan = self._plans.get(type(item))
        for name, json_name, default, nested, rename in plan if plan is not None else self._plan(type(item)):
            value = getattr(item, name)
            if value == default:
                continue
            if nested:
                value = list(map(self._trimmed, value)) if type(value) is tuple else self._trimmed(value)
            elif rename is not None:
                value = rename(item, value)
                if value == default:
                    continue
            found[json_name] = value
        return found

    def _plan(self, type_: type[msgspec.Struct]) -> list[_Step]:
        steps = self._plans[type_] = []
        for field in struct_fields(type_):
            path = f"{type_.__name__}.{field.name}"
            if path in LEFT_OUT:
                continue
            default = field.default
            if field.default_factory is not msgspec.NODEFAULT:
                default = field.default_factory()
            rename = self._renames.get(path)
            if rename is None and self._fallback is not None:
                rename = self._fallback(path)
            if field.name == "annotations":
                rename = _only_known(rename, self._keep_annotation)
            steps.append((field.name, field.encode_name, default, is_nested(field.type), rename))
        return steps


_Step: TypeAlias = "tuple[str, str, Any, bool, Rename | None]"
"""A field's Python name, JSON name, default, whether it holds structs, and its rename rule."""


@cache
def struct_fields(type_: type[msgspec.Struct]) -> tuple[inspect.Field, ...]:
    """Return the descriptions of a struct's fields."""
    description = inspect.type_info(type_)
    assert isinstance(description, inspect.StructType)
    return description.fields


def is_nested(type_: inspect.Type) -> bool:
    """Return whether a field holds a struct or a tuple of structs."""
    bare = bare_type(type_)
    if isinstance(bare, inspect.VarTupleType):
        bare = bare_type(bare.item_type)
    return isinstance(bare, inspect.StructType)


def bare_type(type_: inspect.Type) -> inspect.Type:
    """Return the type without its metadata, and without None if it is optional."""
    while isinstance(type_, inspect.Metadata | inspect.UnionType):
        if isinstance(type_, inspect.Metadata):
            type_ = type_.type
        else:
            type_ = next(t for t in type_.types if not isinstance(t, inspect.NoneType))
    return type_


def _only_known(rename: Rename | None, keep: Callable[[str, str], bool]) -> Rename:
    wanted = ANNOTATIONS if rename is not None else ANNOTATIONS | _VOLCANO_ANNOTATIONS

    def known(meta: Any, annotations: dict[str, str]) -> dict[str, str]:
        kept = {key: value for key, value in annotations.items() if key in wanted or keep(key, value)}
        return rename(meta, kept) if rename is not None else kept

    return known
