"""Finds unknown, misspelt, misplaced and unrendered fields.

The field inventory shows every unknown field of its kinds. The structs of other kinds hold only part of the API, so
there an unknown field is reported only if it resembles one that is read.
"""

from __future__ import annotations

import re
from functools import cache, lru_cache
from typing import TYPE_CHECKING, Any, Final

from msgspec import Struct, inspect

from scheduler.api.field_inventory import is_inventoried, unknown_fields
from scheduler.api.objects import ObjectMeta, PersistentVolumeClaim, Pod  # noqa: TC001 - msgspec resolves annotations
from scheduler.config.errors import child, closest
from scheduler.simulate.workloads import Strategy  # noqa: TC001 - msgspec resolves annotations
from scheduler.version import RELEASES, release_text

if TYPE_CHECKING:
    from collections.abc import Iterator

_UNKNOWN: Final = "unknown field"
_NO_SUCH_FIELD: Final = f"Kubernetes {release_text(RELEASES[-1])} has no such field"
_PLACEHOLDER: Final = re.compile(r"\{\{|\$[{(A-Z]")
_FREE_TEXT: Final = frozenset(("annotations", "image", "parameters", "volumeAttributes", "message", "expression"))
_OFTEN_MISPLACED: Final = frozenset(
    (
        *("affinity", "nodeAffinity", "podAffinity", "podAntiAffinity", "nodeSelector", "nodeName", "tolerations"),
        *("topologySpreadConstraints", "priorityClassName", "runtimeClassName", "schedulerName", "schedulingGates"),
        *("resources", "requests", "limits", "cpu", "memory", "replicas", "parallelism", "containers", "strategy"),
        *("initContainers", "volumes", "volumeClaimTemplates", "matchLabels", "matchExpressions", "topologyKey"),
        *("taints", "labels", "hostPort", "maxSurge", "maxUnavailable", "storageClassName", "template"),
        *("resourceClaims", "devices", "basic", "deviceClassName", "selectors", "count", "constraints"),
    )
)
_VALID: Final[dict[str, tuple[str, ...]]] = {
    "AdmissionRule": ("resourceNames",),
    "EphemeralContainer": ("resources",),
    "LeaseSpec": ("strategy",),
    "MatchResources": ("excludeResourceRules",),
    "PersistentVolumeSpec": ("photonPersistentDisk",),
    "Volume": ("photonPersistentDisk",),
    "_WorkloadSpec": ("podReplacementPolicy",),
}
"""API fields that the structs omit and that would otherwise be reported, by struct name."""


class _WorkloadSpec(Struct, rename="camel"):
    template: Pod
    job_template: WorkloadFields
    volume_claim_templates: list[PersistentVolumeClaim]
    strategy: Strategy
    update_strategy: Strategy
    selector: Any
    replicas: int
    parallelism: int
    completions: int
    completion_mode: str
    suspend: bool
    paused: bool
    pod_management_policy: str


class WorkloadFields(Struct):
    """The layout of all workload kinds, for `field_problems`."""

    metadata: ObjectMeta
    spec: _WorkloadSpec


def field_problems(type_: type, value: dict[str, Any]) -> list[str]:
    """Return a message for each suspect field of a document that decodes as `type_`."""
    if value.get("kind") != "Node":  # users write no other status
        value = {key: item for key, item in value.items() if key != "status"}
    problems = list(_check_struct(type_, value, ""))
    if not is_inventoried(value):
        return problems
    hinted = {problem.partition("; ")[0]: problem for problem in problems if problem.startswith(_UNKNOWN)}
    unknown = (f"{_UNKNOWN} {path} is ignored" for path in unknown_fields(value))
    others = [problem for problem in problems if not problem.startswith(_UNKNOWN)]
    return [hinted.get(text, f"{text}; {_NO_SUCH_FIELD}") for text in unknown] + others


@cache
def _fields(struct: type) -> dict[str, inspect.Type]:
    info = inspect.type_info(struct)
    assert isinstance(info, inspect.StructType)
    return {field.encode_name: field.type for field in info.fields}


@lru_cache(maxsize=4096)
def _hint(struct: type, key: str) -> str:
    if key in _VALID.get(struct.__name__, ()):
        return ""
    misplaced = "it does not belong at this level" if key in _OFTEN_MISPLACED else ""
    return misplaced or closest(key, _fields(struct))


def _check_struct(struct: type, value: dict[str, Any], path: str) -> Iterator[str]:
    fields = _fields(struct)
    for key, item in value.items():
        if key not in fields:
            if hint := _hint(struct, key):
                yield f"{_UNKNOWN} {child(path, key)} is ignored; {hint}"
        elif key not in _FREE_TEXT:
            yield from _check(fields[key], item, f"{path}.{key}" if path else key)


def _check(info: inspect.Type, value: Any, path: str) -> Iterator[str]:
    if isinstance(value, str):
        if _PLACEHOLDER.search(value):
            yield f"{path} looks like an unrendered template: {value[:60]!r}"
    elif isinstance(info, inspect.UnionType):
        for member in info.types:
            yield from _check(member, value, path)
    elif isinstance(info, inspect.Metadata):
        yield from _check(info.type, value, path)
    elif isinstance(info, inspect.StructType) and isinstance(value, dict):
        yield from _check_struct(info.cls, value, path)
    elif isinstance(info, inspect.DictType) and isinstance(value, dict):
        for key, item in value.items():
            yield from _check(info.value_type, item, f"{path}[{key}]")
    elif isinstance(info, inspect.CollectionType) and isinstance(value, list):
        for index, item in enumerate(value):
            yield from _check(info.item_type, item, f"{path}[{index}]")
