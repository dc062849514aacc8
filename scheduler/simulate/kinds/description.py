"""Reads and validates WorkloadKind documents."""

from __future__ import annotations

import ast
import re
from typing import TYPE_CHECKING, Any, Final

import msgspec
from msgspec.structs import fields, replace

from scheduler.api.decode import DecodeError
from scheduler.api.resources import KINDS
from scheduler.assembly.errors import ManifestError
from scheduler.config.errors import closest
from scheduler.simulate.kinds import schema
from scheduler.simulate.kinds.expressions import PLACEHOLDER, is_path, parse
from scheduler.simulate.kinds.fields import field_paths
from scheduler.simulate.kinds.schema import Description, RoleRule, ScaleRule
from scheduler.simulate.workloads import is_workload

if TYPE_CHECKING:
    from collections.abc import Iterator

GROUP: Final = "simulate.berth.dev"
API_VERSION: Final = f"{GROUP}/v1alpha1"
KIND: Final = "WorkloadKind"
_UNKNOWN_FIELD: Final = re.compile(r"Object contains unknown field `(.*)`")


def is_description(document: dict[str, Any]) -> bool:
    """Return whether a document is in the API group of WorkloadKind."""
    return str(document.get("apiVersion")).partition("/")[0] == GROUP and document.get("kind") == KIND


def read_description(place: str, document: dict[str, Any]) -> Description:
    """Decode and validate a WorkloadKind, and fill in its defaults. Raises ManifestError, which names the field."""
    try:
        if document["apiVersion"] != API_VERSION:
            raise DecodeError(f"{document['apiVersion']} is not supported; use {API_VERSION}", "apiVersion")
        description = _decode(document.get("spec"))
        field_paths(description)
        for path, problem in _problems(description):
            raise DecodeError(problem, f"spec.{path}")
    except DecodeError as exc:
        raise ManifestError(f"{place}: {KIND}: {exc}") from exc
    return replace(
        description,
        plural=description.plural or f"{description.kind.lower()}s",
        scale=tuple(_implied_scale(description)) if description.scale is None else description.scale,
    )


def _decode(spec: Any) -> Description:
    try:
        return msgspec.convert(spec, Description)
    except msgspec.ValidationError as exc:
        detail, _, path = str(exc).partition(" - at `$")
        if match := _UNKNOWN_FIELD.fullmatch(detail):
            sections = [each for each in vars(schema).values() if isinstance(each, type(Description))]
            known = {field.encode_name for section in sections for field in fields(section)}
            hint = "it does not belong at this level" if match[1] in known else closest(match[1], sorted(known))
            detail = "; ".join(filter(None, (f"unknown field {match[1]}", hint)))
        raise DecodeError(detail, f"spec{path.removesuffix('`')}") from exc


def _problems(description: Description) -> Iterator[tuple[str, str]]:
    if "/" in description.group:
        yield "group", "write the API group alone, and its versions under `versions`"
    for version in description.versions:
        api_version = f"{description.group}/{version}"
        if is_workload(api_version, description.kind) or (api_version, description.kind) in KINDS:
            yield "kind", f"{api_version} {description.kind} is built in, and cannot be described"
    if not (description.roles or description.objects):
        yield "roles", "missing; a kind needs roles or objects"
    for index, role in enumerate(description.roles):
        if problem := _role_problem(role, is_alone=len(description.roles) == 1):
            yield f"roles[{index}]", problem
    for index, rule in enumerate(description.objects):
        if "name" not in rule.metadata:
            yield f"objects[{index}].metadata.name", "missing; an object needs a name"
        if rule.kind == "Pod" or (is_workload(rule.api_version, rule.kind) and not _is_selector_only(rule.spec)):
            yield f"objects[{index}]", f"describe the pods of a {rule.kind} under `roles`"
    for index, scale in enumerate(description.scale or ()):
        if not is_path(scale.field):
            yield f"scale[{index}].field", "expected a path, such as spec.replicas"


def _is_selector_only(spec: dict[str, Any] | str) -> bool:
    return isinstance(spec, dict) and spec.keys() == {"selector"}


def _role_problem(role: RoleRule, *, is_alone: bool) -> str:
    is_only = is_alone and role.each is None and role.copies is None
    if role.template is None and not role.patches:
        return "needs `template`, the path of its pod template"
    if role.job is not None:
        extra = (role.owner, role.pod_name, role.first_index is not None, role.selector, role.claims, role.restart)
        if any(extra) or role.recreates is not True:
            return "a role with `job` cannot have owner, podName, firstIndex, selector, claims, recreates or restart"
        return ""
    if not (is_only or role.name):
        return "needs `name`, because the kind has several roles"
    if not (role.labels or role.selector) and (role.owner or not is_only):
        return "needs `labels` or `selector` to tell its pods from the others"
    if role.first_index is None and (role.index_labels or role.claims):
        return "indexLabels and claims need firstIndex, which numbers the pods"
    return ""


def _implied_scale(description: Description) -> Iterator[ScaleRule]:
    """Yield a rule for each role whose `replicas` is a path that does not depend on the role's own variables."""
    for role in description.roles:
        if not is_path(role.replicas):
            continue
        sources = (str(role.replicas), *PLACEHOLDER.findall(role.name))
        names = {node.id for source in sources for node in ast.walk(parse(source)) if isinstance(node, ast.Name)}
        if names.isdisjoint((*role.let, "index", "role")):
            yield ScaleRule(each=role.each, when=role.when, name=role.name, field=str(role.replicas))
