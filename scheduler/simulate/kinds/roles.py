"""Builds the pod templates and workloads of a described object's roles."""

from __future__ import annotations

from dataclasses import dataclass
from graphlib import CycleError, TopologicalSorter
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from scheduler.api.decode import DecodeError
from scheduler.api.objects import LabelSelector, OwnerReference
from scheduler.simulate.kinds.expressions import ExpressionError, count, evaluate, render, shown, text
from scheduler.simulate.kinds.merging import patched
from scheduler.simulate.limits import MAX_ROLES, over_limit
from scheduler.simulate.role import Role
from scheduler.simulate.workloads import JOB, REPLICA_SET, Workload, workload_of

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Mapping, Sequence

    from scheduler.simulate.kinds.documents import Document
    from scheduler.simulate.kinds.expressions import Scope
    from scheduler.simulate.kinds.schema import Description, Expression, Patch, Repeated, RoleRule


@dataclass
class RoleInstance:
    """One role of one object: the variables of its rule, its pod template as JSON, and its workload."""

    rule: RoleRule
    scope: Scope
    template: dict[str, Any]
    workload: Workload


def with_variables(scope: Scope, variables: Mapping[str, Expression]) -> Scope:
    """Return the scope with the variables of a `let`. Each may use the earlier ones."""
    result = dict(scope)
    for name, source in variables.items():
        result[name] = evaluate(source, result)
    return result


def repetitions(rule: Repeated, scope: Scope, names: tuple[str, str] = ("item", "key")) -> Iterator[Scope]:
    """Yield a scope for each time that a rule applies. `names` are the variables for an element and its key."""
    scopes: Iterable[Scope] = [scope]
    if rule.each is not None:
        items = evaluate(rule.each, scope)
        if not isinstance(items, dict | list | None):
            raise ExpressionError(f"{rule.each}: expected a list or a map, got {shown(items)}")
        pairs = items.items() if isinstance(items, dict) else enumerate(items or ())
        scopes = ({**scope, names[0]: item, names[1]: key} for key, item in pairs)
    return (each for each in scopes if evaluate(rule.when, each))


def role_scopes(description: Description, scope: Scope) -> list[tuple[RoleRule, Scope]]:
    """Return each role's rule and scope, without building it. Raises ExpressionError if there are too many."""
    found: list[tuple[RoleRule, Scope]] = []
    for rule in description.roles:
        for outer in repetitions(rule, scope):
            copies = count(rule.copies, outer, 1)
            if problem := over_limit(len(found) + copies, MAX_ROLES, "roles"):
                raise ExpressionError(problem)
            found += [(rule, with_variables({**outer, "index": index}, rule.let)) for index in range(copies)]
    return found


def with_patches(template: dict[str, Any], patches: Iterable[Patch], scope: Scope) -> dict[str, Any]:
    """Return a pod template with the patches that apply. Each sees the result so far as `pod`."""
    for patch in patches:
        for inner in repetitions(patch, {**scope, "pod": template}, ("entry", "entryKey")):
            fields = render({"metadata": patch.metadata, "spec": patch.spec}, inner)
            template = patched(template, fields, if_absent=patch.if_absent, replace_lists=patch.replace_lists)
    return template


def build_role(description: Description, document: Document, rule: RoleRule, scope: Scope) -> RoleInstance:
    """Return a role with its template and workload. Raises ExpressionError."""
    name = text(rule.name, scope)
    scope = {**scope, "role": name}
    template = {} if rule.template is None else evaluate(rule.template, scope)
    if not isinstance(template, dict):
        where = f" of {name}" if name else ""
        raise ExpressionError(f"{rule.template}: expected the pod template{where}, got {shown(template)}")
    labels = render(rule.labels, scope, "labels")
    template = patched(with_patches(template, rule.patches, scope), {"metadata": {"labels": labels}})
    meta = document.metadata
    if rule.job is None:
        workload = _role_workload(document, rule, scope, template, labels)
        workload = replace(workload, kind=description.workload_kind, name=f"{meta.name}:{name}" if name else meta.name)
    else:
        completions = evaluate(rule.job.completions, scope)
        job = {"parallelism": count(rule.replicas, scope, 1), "completions": completions, "template": template}
        if evaluate(rule.job.indexed, scope) and completions is not None:
            job["completionMode"] = "Indexed"
        workload = _decode(document, JOB, text(rule.job.name, scope), render(rule.job.spec, scope) | job, name)
        workload = replace(workload, fails_owner=not evaluate(rule.job.restarted, scope))
        workload = replace(workload, owner=description.workload_kind, owner_name=meta.name)
    workload = replace(workload, stored=document.stored)
    return RoleInstance(rule, scope, template, workload)


def link_roles(roles: Sequence[RoleInstance]) -> None:
    """Set `after` in the roles' workloads. Of several roles with one name, the last counts. Raises ExpressionError."""
    keys = {each.scope["role"]: each.workload.key for each in roles}
    for each in roles:
        if (rule := each.rule.after) is not None and evaluate(rule.when, each.scope):
            each.workload = replace(each.workload, after=keys.get(text(rule.role, each.scope)))
    try:
        TopologicalSorter({each.workload.key: [each.workload.after] for each in roles if each.workload.after}).prepare()
    except CycleError as exc:
        raise ExpressionError(f"its roles wait for each other: {', '.join(key[2] for key in exc.args[1])}") from exc


def with_template(instance: RoleInstance, document: Document, template: dict[str, Any]) -> Workload:
    """Return a role's workload with another pod template."""
    decoded = _decode(document, REPLICA_SET, document.metadata.name, {"template": template}, instance.scope["role"])
    return replace(instance.workload, template=decoded.template, revision=decoded.revision)


def _role_workload(
    document: Document, rule: RoleRule, scope: Scope, template: dict[str, Any], labels: dict[str, str]
) -> Workload:
    meta, name = document.metadata, scope["role"]
    spec = {
        "replicas": count(rule.replicas, scope, 1),
        "template": template,
        "selector": evaluate(rule.selector, scope),
        "volumeClaimTemplates": evaluate(rule.claims, scope) or [],
    }
    workload = _decode(document, REPLICA_SET, meta.name, spec, name)
    if rule.selector is not None and workload.selector is None:
        raise ExpressionError(f"{rule.selector}: expected a label selector, got nothing")
    selector = workload.selector or LabelSelector()
    owner = document.reference
    if rule.owner is not None:
        owner_name = text(rule.owner.name, scope)
        uid = f"{rule.owner.kind}/{meta.namespace}/{owner_name}"
        owner = OwnerReference(
            api_version=rule.owner.api_version, kind=rule.owner.kind, name=owner_name, uid=uid, controller=True
        )
    role = Role(
        controller=owner,
        is_direct=rule.owner is None,
        pod_name=text(rule.pod_name, scope) or "-".join(filter(None, (meta.name, name.lower()))),
        numbered=rule.first_index is not None,
        index_labels=rule.index_labels,
        recreates=bool(evaluate(rule.recreates, scope)),
        restart_group="" if rule.restart is None else "/".join((*document.key, text(rule.restart.group, scope))),
        restarts_group=rule.restart is not None and bool(evaluate(rule.restart.when, scope)),
    )
    return replace(
        workload,
        uid=owner.uid,
        role=role,
        selector=replace(selector, match_labels=selector.match_labels | labels),
        first_ordinal=count(rule.first_index, scope, 0),
    )


def _decode(document: Document, kind: str, name: str, spec: dict[str, Any], role: str) -> Workload:
    """Decode a role as a built-in workload, which validates and defaults its template."""
    metadata = {"name": name, "namespace": document.metadata.namespace}
    where = f"role {role}: " if role else ""
    try:
        workload = workload_of({"kind": kind, "metadata": metadata, "spec": spec}, document.place)
    except DecodeError as exc:
        raise ExpressionError(f"{where}{exc.path.removeprefix('spec.')}: {exc.detail}") from exc
    if workload is None or not workload.template.spec.containers:
        raise ExpressionError(f"{where}template.spec.containers: a pod needs at least one container")
    return workload
