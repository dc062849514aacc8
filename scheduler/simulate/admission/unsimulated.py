"""Reports the admission rules that could change the result but are not simulated."""

from __future__ import annotations

from collections import Counter
from contextlib import suppress
from typing import TYPE_CHECKING, Final

from scheduler.api.admission import (
    POLICY_KINDS,
    WEBHOOK_KINDS,
    WORKLOAD_RESOURCES,
    AdmissionRule,
    LimitRange,
    ResourceQuota,
    RuntimeClass,
)
from scheduler.api.conditions import is_terminal
from scheduler.api.devices import DeviceClass, ResourceClaim, ResourceClaimTemplate
from scheduler.api.objects import Namespace, Pod
from scheduler.api.requests import existing_requests
from scheduler.cache.nodes import allocatable_amounts
from scheduler.simulate.admission.quota_usage import CLAIM_COUNT, DEVICES_OF_CLASS
from scheduler.simulate.admission.validation import missing_limits
from scheduler.simulate.devices.problems import backed_resources, requested_among
from scheduler.simulate.finding_log import not_simulated

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.simulate.world import World

KUEUE_LABEL: Final = "kueue.x-k8s.io/queue-name"
_KUEUE_PARENT: Final = "kueue.x-k8s.io/pod-suspending-parent"
"""Kueue adds this annotation to the templates of the Deployments and StatefulSets whose pods it gates."""
_POD_SECURITY: Final = "pod-security.kubernetes.io/enforce"
_WORKLOAD_COUNTS: Final = (".apps", ".batch", "replicationcontrollers")


def report_unsimulated(world: World) -> None:
    """Record the webhooks, policies and object count quotas that apply to workloads, and ambiguous defaults."""
    for kind in WEBHOOK_KINDS:
        for hooks in world.of(kind).values():
            _report_rules(
                world,
                f"{kind.__name__} {hooks.metadata.name}",
                (rule for hook in hooks.webhooks for rule in hook.rules),
            )
    for policy_kind in POLICY_KINDS:
        for policy in world.of(policy_kind).values():
            _report_rules(
                world, f"{policy_kind.__name__} {policy.metadata.name}", policy.spec.match_constraints.resource_rules
            )
    for key, quota in world.of(ResourceQuota).items():
        if names := sorted(name for name in quota.spec.hard if name.endswith(_WORKLOAD_COUNTS)):
            not_simulated(world, f"ResourceQuota {'/'.join(key)}", f"its limit on {', '.join(names)} is not enforced")
    _report_device_quotas(world)
    _report_conflicting_defaults(world)
    _report_overfull_nodes(world)


def report_assumptions(world: World, pod: Pod) -> None:
    """Record why an API server might reject or gate a pod that was created here."""
    name = pod.metadata.namespace
    level = world.of(Namespace)["", name].metadata.labels.get(_POD_SECURITY, "privileged")
    if level != "privileged":
        not_simulated(world, f"Namespace {name}", f"new pods are not checked against the {level} Pod Security level")
    if pod.spec.runtime_class_name and not world.of(RuntimeClass):
        message = "the input has no RuntimeClasses, so its overhead and scheduling rules are unknown"
        not_simulated(world, f"RuntimeClass {pod.spec.runtime_class_name}", message)
    if (queue := pod.metadata.labels.get(KUEUE_LABEL)) or _KUEUE_PARENT in pod.metadata.annotations:
        message = "Kueue gates new pods until their queue admits them; its quotas and flavors are not simulated"
        not_simulated(world, f"LocalQueue {name}/{queue}" if queue else f"Namespace {name}", message)
    for resource in missing_limits(pod.spec):
        not_simulated(
            world, f"Namespace {name}", f"pods request {resource} without a limit, which an API server rejects"
        )


def _report_rules(world: World, subject: str, rules: Iterable[AdmissionRule]) -> None:
    relevant = [not WORKLOAD_RESOURCES.isdisjoint(rule.resources) for rule in rules]
    if any(relevant) or not relevant:  # controllers often add the rules after installation
        not_simulated(world, subject, "it may change or reject new pods and claims")


def _report_device_quotas(world: World) -> None:
    """Record the quotas that an API server charges for both claims and the extended resources of the same class."""
    backed = backed_resources(world.of(DeviceClass).values())
    if not (backed and world.of(ResourceQuota)):
        return
    pods = [*world.pods.values(), *(each.template for each in world.workloads)]
    has_extended = any(requested_among(pod, backed) for pod in pods)
    has_claims = bool(world.of(ResourceClaim) or world.of(ResourceClaimTemplate))
    for key, quota in world.of(ResourceQuota).items():
        subject = f"ResourceQuota {'/'.join(key)}"
        for name in quota.spec.hard:
            if has_extended and (name == CLAIM_COUNT or name.endswith(DEVICES_OF_CLASS)):
                not_simulated(world, subject, f"its limit on {name} is not enforced for extended resources")
            elif has_claims and name.removeprefix("requests.") in backed:
                not_simulated(world, subject, f"its limit on {name} is not enforced for ResourceClaims")


def _report_overfull_nodes(world: World) -> None:
    """Record the nodes that lack room for the pods that manifests assign to them."""
    assigned = [pod for pod in world.pods.values() if ("", pod.spec.node_name) in world.nodes and not is_terminal(pod)]
    requested: dict[str, Counter[str]] = {
        pod.spec.node_name: Counter() for pod in assigned if not (pod.metadata.creation_timestamp or pod.status.phase)
    }
    with suppress(ValueError, ArithmeticError):  # The scheduler reports unreadable quantities, with their object.
        for pod in assigned:
            if pod.spec.node_name in requested:
                requested[pod.spec.node_name].update(existing_requests(pod).requests, pods=1)
        for name, total in requested.items():
            if lacking := total - Counter(allocatable_amounts(world.nodes["", name])):
                message = (
                    f"pods with this nodeName exceed its {', '.join(sorted(lacking))}; a kubelet would reject some"
                )
                not_simulated(world, f"Node {name}", message)


def _report_conflicting_defaults(world: World) -> None:
    seen: dict[tuple[str, str], tuple[str, str | None]] = {}
    for (namespace, _), limit_range in world.of(LimitRange).items():
        for item in limit_range.spec.limits:
            for name, request in item.default_request.items():
                defaults = request, item.default.get(name)
                if seen.setdefault((namespace, name), defaults) != defaults:
                    message = f"its LimitRanges have different defaults for {name}; the first by name is used"
                    not_simulated(world, f"Namespace {namespace}", message)
