"""Expands one described object into workloads, other objects and findings."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Final, Protocol

import msgspec
from msgspec.structs import replace

from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.kinds.expressions import ExpressionError, assign, evaluate, render, text
from scheduler.simulate.kinds.gangs import form_gangs
from scheduler.simulate.kinds.roles import build_role, link_roles, repetitions, role_scopes, with_variables
from scheduler.simulate.limits import MAX_ROLES, over_limit

if TYPE_CHECKING:
    from scheduler.api.objects import Pod
    from scheduler.simulate.kinds.documents import Document
    from scheduler.simulate.kinds.expressions import Scope
    from scheduler.simulate.kinds.schema import Description, UsedKind
    from scheduler.simulate.workloads import Workload, WorkloadKey

_FINDING_KINDS: Final = {"HidesPods": FindingKind.NOT_SIMULATED} | {kind.value: kind for kind in FindingKind}


class Context(Protocol):
    """The rest of the input, as an expansion sees it."""

    def used(self, kind: UsedKind, namespace: str, name: str) -> dict[str, Any] | None:
        """Return an object that a described object refers to, or None if the input lacks it."""

    def pods(self, workload: Workload) -> list[Pod]:
        """Return the input's pods of a role, including finished ones."""

    def reserve(self, roles: int = 0, size: int = 0) -> None:
        """Count roles to build, or the bytes of a template. Raises ExpressionError if the input has too many."""


class MissingObjectError(LookupError):
    """The input lacks an object that a described object refers to."""


@dataclass
class Expansion:
    """The workloads and objects that an operator creates. `templates` has each workload's pod template as JSON."""

    workloads: list[Workload] = field(default_factory=list)
    objects: list[dict[str, Any]] = field(default_factory=list)
    findings: list[Finding] = field(default_factory=list)
    templates: dict[WorkloadKey, dict[str, Any]] = field(default_factory=dict)
    suspended: bool = False
    ended: bool = False
    """Whether the object has finished or is being deleted."""
    failed: bool = False
    """Whether the object could not be expanded. A finding says why."""


def title_of(description: Description, document: Document) -> str:
    """Return a described object's display name."""
    return f"{description.workload_kind} {document.metadata.namespace}/{document.metadata.name}"


def scope_of(description: Description, document: Document, context: Context) -> Scope:
    """Return the variables of an object. Raises ExpressionError and MissingObjectError."""
    scope = {name: document.value.get(name) for name in ("metadata", "spec", "status")} | {"stored": document.stored}
    for variable, use in description.uses.items():
        name, wanted = evaluate(use.name, scope), evaluate(use.kind, scope) or use.kinds[0].kind
        kind = next((each for each in use.kinds if each.kind == wanted), None)
        found = context.used(kind, document.metadata.namespace, str(name)) if kind and name is not None else None
        if found is None and name is not None:
            raise MissingObjectError(f"the input lacks its {wanted} {name}" if kind else f"it refers to a {wanted}")
        scope[variable] = found
    return with_variables(scope, description.let)


def expand(
    description: Description, document: Document, context: Context, parent: Expansion | None = None
) -> Expansion:
    """Expand an object, but not the described objects among its `objects`. It shares the state of a `parent`.

    Raises ExpressionError and MissingObjectError.
    """
    scope, title = scope_of(description, document, context), title_of(description, document)
    parent = parent or Expansion()
    result = Expansion(
        suspended=parent.suspended or bool(evaluate(description.suspended, scope)),
        ended=parent.ended or bool(document.metadata.deletion_timestamp or evaluate(description.finished, scope)),
    )
    scopes = role_scopes(description, scope)
    context.reserve(len(scopes))
    roles = []
    for each, inner in scopes:
        roles.append(build_role(description, document, each, inner))
        context.reserve(size=len(msgspec.json.encode(roles[-1].template)))
    link_roles(roles)
    if not (result.ended or result.suspended):
        result.objects += form_gangs(description.gangs, document, roles, context.pods)
        hiding = "" if document.stored else "HidesPods"  # A dump has the pods of its objects.
        result.findings += [
            Finding(_FINDING_KINDS[rule.type], title, text(rule.message, inner), hides_pods=rule.type == hiding)
            for rule in description.findings
            for inner in repetitions(rule, scope)
        ]
    elif not (result.ended or parent.suspended):
        result.findings.append(Finding(FindingKind.NOTE, title, "it is suspended, so it starts no pods"))
    for role in roles:
        workload = replace(role.workload, deleting=result.ended)
        if workload.key in result.templates:
            raise ExpressionError(f"two of its roles are named {workload.name}")
        result.templates[workload.key] = role.template
        result.workloads.append(without_pods(workload) if result.suspended else workload)
    result.objects = [_owned(item, document) for item in (*result.objects, *_objects(description, scope))]
    return result


def without_pods(workload: Workload) -> Workload:
    """Return the workload with no replicas, so that its controller deletes its pods."""
    return replace(workload, stored=False).scaled(0)


def _objects(description: Description, scope: Scope) -> list[dict[str, Any]]:
    scopes = [(rule, inner) for rule in description.objects for inner in repetitions(rule, scope)]
    if problem := over_limit(len(scopes), MAX_ROLES, "objects"):
        raise ExpressionError(problem)
    return [
        {"apiVersion": rule.api_version, "kind": rule.kind}
        | render({"metadata": rule.metadata, "spec": rule.spec}, inner)
        for rule, inner in scopes
    ]


def _owned(item: dict[str, Any], document: Document) -> dict[str, Any]:
    if not isinstance(item["metadata"].get("name"), str):
        raise ExpressionError(f"its {item['kind']} has no name")
    identity = {"namespace": document.metadata.namespace, "ownerReferences": [msgspec.to_builtins(document.reference)]}
    return item | {"metadata": item["metadata"] | identity}


def scale_names(description: Description, document: Document, context: Context) -> list[str]:
    """Return the names of the counts that can be scaled. Raises ExpressionError and MissingObjectError."""
    scope = scope_of(description, document, context)
    return [text(rule.name, inner) for rule in description.scale or () for inner in repetitions(rule, scope)]


def scaled(description: Description, document: Document, context: Context, name: str, replicas: int) -> Document:
    """Return the document with the count of this name set. Raises ExpressionError and MissingObjectError."""
    # YAML aliases would survive a plain deep copy, and two roles may share their spec.
    value = document.value | {"spec": _unshared(document.value.get("spec") or {})}
    document = document.with_value(value)
    scope = scope_of(description, document, context)
    for rule in description.scale or ():
        for inner in repetitions(rule, scope):
            if text(rule.name, inner) == name:
                assign(rule.field, inner, replicas)
    return document


def _unshared(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: _unshared(item) for key, item in value.items()}
    return list(map(_unshared, value)) if isinstance(value, list) else value
