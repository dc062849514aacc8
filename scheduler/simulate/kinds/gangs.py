"""Builds the PodGroups of a described object, and makes its roles their members."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from msgspec.structs import replace

from scheduler.api.volcano import GROUP_NAME
from scheduler.simulate.kinds.expressions import ExpressionError, count, evaluate, render, text
from scheduler.simulate.kinds.merging import patched
from scheduler.simulate.kinds.roles import with_patches, with_template

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from scheduler.api.objects import Pod
    from scheduler.simulate.kinds.documents import Document
    from scheduler.simulate.kinds.roles import RoleInstance
    from scheduler.simulate.kinds.schema import GangRule
    from scheduler.simulate.workloads import Workload

_API_VERSIONS: Final = {
    "Volcano": "scheduling.volcano.sh/v1beta1",
    "Coscheduling": "scheduling.x-k8s.io/v1alpha1",
    "Kubernetes": "scheduling.k8s.io/v1beta1",
}
_COSCHEDULING_LABEL: Final = "scheduling.x-k8s.io/pod-group"


def form_gangs(
    rules: Sequence[GangRule], document: Document, roles: Sequence[RoleInstance], pods: Callable[[Workload], list[Pod]]
) -> list[dict[str, Any]]:
    """Put each role in the gang of the first rule that holds for it, and return the PodGroups.

    A template that names a group keeps it. The `pods` that a role already has show what the operator really does: the
    gang takes their group's name, and is not formed if they have none. Raises ExpressionError.
    """
    gangs: dict[tuple[int, str], list[RoleInstance]] = {}
    for role in roles:
        scope = {**role.scope, "pod": role.template}
        if evaluate(role.rule.in_gang, scope) and not any(_group(role.workload.template, api) for api in _API_VERSIONS):
            position = next((index for index, rule in enumerate(rules) if evaluate(rule.when, scope)), None)
            if position is not None:
                gangs.setdefault((position, text(rules[position].name, scope)), []).append(role)
    groups = []
    for (position, planned), members in gangs.items():
        rule = rules[position]
        existing = [_group(pod, rule.api) for member in members for pod in pods(member.workload)]
        if name := max(existing, default=planned):
            for member in members:
                template = patched(with_patches(member.template, rule.patches, member.scope), _membership(rule, name))
                member.workload = with_template(member, document, template)
            scope = {**members[0].scope, "pod": members[0].template}
            annotations = render(rule.annotations, scope, "annotations")
            metadata = {"name": name, **({"annotations": annotations} if annotations else {})}
            header = {"apiVersion": _API_VERSIONS[rule.api], "kind": "PodGroup", "metadata": metadata}
            groups.append(header | {"spec": _group_spec(rule, members, scope)})
    return groups


def _group(pod: Pod, api: str) -> str:
    if api == "Volcano":
        return pod.metadata.annotations.get(GROUP_NAME, "")
    if api == "Coscheduling":
        return pod.metadata.labels.get(_COSCHEDULING_LABEL, "")
    return (pod.spec.scheduling_group.pod_group_name or "") if pod.spec.scheduling_group else ""


def _membership(rule: GangRule, name: str) -> dict[str, Any]:
    if rule.api == "Volcano":
        return {"metadata": {"annotations": {GROUP_NAME: name}}}
    if rule.api == "Coscheduling":
        return {"metadata": {"labels": {_COSCHEDULING_LABEL: name}}}
    return {"spec": {"schedulingGroup": {"podGroupName": name}}}


def _group_spec(rule: GangRule, members: Sequence[RoleInstance], scope: dict[str, Any]) -> Any:
    counts = [count(each.rule.min_available, each.scope, each.workload.replicas) for each in members]
    minimum, spec = count(rule.min_member, scope, sum(counts)), render(rule.spec, scope)
    if rule.api == "Kubernetes":
        return patched({"schedulingPolicy": {"gang": {"minCount": max(minimum, 1)}}}, spec)
    return {"minMember": minimum, "minResources": _min_resources(members, counts, minimum)} | spec


def _min_resources(members: Sequence[RoleInstance], counts: Sequence[int], minimum: int) -> dict[str, str]:
    """Return the requests of the containers of the first `minimum` pods."""
    from scheduler.volcano.status.manifests import min_resources

    portions = []
    for member, available in zip(members, counts, strict=True):
        pod, taken = member.workload.template, min(available, minimum)
        portions.append((replace(pod, spec=replace(pod.spec, init_containers=())), taken))
        minimum -= taken
    try:
        total = min_resources(portions)
    except (ValueError, ArithmeticError) as exc:
        raise ExpressionError(f"resources: {exc}") from exc
    return {name: total[name] for name in total if f"requests.{name}" in total}
