"""Validates the pod and claim fields whose invalid values would give a misleading simulation.

Each problem has the form "field: detail". Source: pkg/apis/core/validation/validation.go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.api.claims import STORAGE
from scheduler.api.quantity import parse
from scheduler.api.requests import container_totals
from scheduler.api.resource_names import (
    CPU,
    EPHEMERAL_STORAGE,
    LIMIT_ONLY,
    MEMORY,
    PIDS,
    SWAP,
    is_extended,
    is_huge_pages,
    is_native,
    is_pod_level,
)
from scheduler.api.validation import invalid, label_key_problems, label_value_problems, not_supported
from scheduler.simulate.admission.errors import AdmissionError
from scheduler.simulate.admission.label_keys import affinity_terms

if TYPE_CHECKING:
    from collections.abc import Container, Iterable, Iterator, Mapping

    from scheduler.api.meta import ResourceRequirements
    from scheduler.api.objects import PersistentVolumeClaim, Pod
    from scheduler.api.pod import PodSpec, Toleration, TopologySpreadConstraint

_NEGATIVE: Final = "must be greater than or equal to 0"
_NOT_POSITIVE: Final = "must be greater than zero"
_FEWEST_PIDS: Final = 128
_MOST_PIDS: Final = 16384
_ACCESS_MODES: Final = ("ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce", "ReadWriteOncePod")


def reject_negative_requests(pod: Pod) -> None:
    """Raise AdmissionError for a negative request, which would free room on a node."""
    lists = [(f"{path}.requests", each.requests) for path, each in _requirements(pod.spec)]
    for path, quantities in (*lists, ("spec.overhead", pod.spec.overhead)):
        for name, text in quantities.items():
            if text.startswith("-"):
                raise AdmissionError(pod, f"{path}[{name}]", f'Invalid value: "{text}": {_NEGATIVE}')


def spec_problems(spec: PodSpec) -> Iterator[str]:
    """Yield the problems of a pod's resources and placement rules."""
    for path, resources in _requirements(spec):
        yield from _resource_problems(path, resources)
    yield from _quantity_problems("spec.overhead", spec.overhead)
    if spec.resources is not None:
        yield from _pod_level_problems(spec, spec.resources)
    yield from label_problems("spec.nodeSelector", spec.node_selector)
    for index, toleration in enumerate(spec.tolerations):
        yield from _toleration_problems(f"spec.tolerations[{index}]", toleration)
    yield from _spread_problems(spec.topology_spread_constraints)
    if any(not term.topology_key for term in affinity_terms(spec)):
        yield "spec.affinity: Required value: topologyKey can not be empty"
    if spec.node_name and spec.scheduling_gates:
        yield "spec.nodeName: Forbidden: cannot be set until all schedulingGates have been cleared"
    yield from _weight_problems(spec)
    yield from _port_problems(spec)


def missing_limits(spec: PodSpec) -> list[str]:
    """Return the resources that cannot be overcommitted and have a request but no limit."""
    names = {name for _, each in _requirements(spec) for name in each.requests if name not in each.limits}
    return sorted(filter(_is_exclusive, names))


def label_problems(path: str, labels: Mapping[str, str]) -> Iterator[str]:
    """Yield the problems of label keys and values."""
    for key, value in labels.items():
        for problem in label_key_problems(key):
            yield invalid(path, key, problem)
        for problem in label_value_problems(value):
            yield invalid(path, value, problem)


def claim_problems(claim: PersistentVolumeClaim) -> Iterator[str]:
    """Yield the problems of a claim's size and modes."""
    size = claim.spec.resources.requests.get(STORAGE)
    if size is not None and parse(size).sign <= 0:
        yield invalid("spec.resources[storage]", size, _NOT_POSITIVE)
    for mode in claim.spec.access_modes:
        yield from _one_of("spec.accessModes", mode, *_ACCESS_MODES)
    yield from _one_of("spec.volumeMode", claim.spec.volume_mode, "Block", "Filesystem")


def _requirements(spec: PodSpec) -> Iterator[tuple[str, ResourceRequirements]]:
    for field, containers in (("containers", spec.containers), ("initContainers", spec.init_containers)):
        for index, container in enumerate(containers):
            yield f"spec.{field}[{index}].resources", container.resources
    if spec.resources is not None:
        yield "spec.resources", spec.resources


def _is_exclusive(name: str) -> bool:
    return not is_native(name) or is_huge_pages(name)


def _resource_problems(path: str, resources: ResourceRequirements) -> Iterator[str]:
    limit_only = LIMIT_ONLY if path == "spec.resources" else {SWAP}
    yield from _quantity_problems(f"{path}.limits", resources.limits, limit_only)
    yield from _quantity_problems(f"{path}.requests", resources.requests, limit_only)
    for name in sorted(resources.requests.keys() & limit_only):
        yield f"{path}.requests[{name}]: Forbidden: {name} may only be specified in limits, not requests"
    for name, limit in resources.limits.items():
        request = resources.requests.get(name, limit)
        if _is_exclusive(name) and parse(request) != parse(limit):
            yield invalid(f"{path}.requests", request, f"must be equal to {name} limit of {limit}")
        elif parse(request) > parse(limit):
            yield invalid(f"{path}.requests", request, f"must be less than or equal to {name} limit of {limit}")


def _quantity_problems(path: str, quantities: Mapping[str, str], also_standard: Container[str] = ()) -> Iterator[str]:
    for name, text in quantities.items():
        field = f"{path}[{name}]"
        if not ("/" in name or is_pod_level(name) or name == EPHEMERAL_STORAGE or name in also_standard):
            yield invalid(field, name, "must be a standard resource for containers")
        elif not (is_native(name) or is_extended(name)):
            yield invalid(field, name, "doesn't follow extended resource name standard")
        if parse(text).sign < 0:
            yield invalid(field, text, _NEGATIVE)
        elif (is_extended(name) or name == PIDS) and parse(text).round_up(0) != parse(text):
            yield invalid(field, text, "must be an integer")


def _pod_level_problems(spec: PodSpec, own: ResourceRequirements) -> Iterator[str]:
    for name in own.requests | own.limits:
        if not (is_pod_level(name) or name in LIMIT_ONLY):
            yield not_supported("spec.resources", name, (CPU, "hugepages-", MEMORY))
    if PIDS in own.limits and not _FEWEST_PIDS <= parse(own.limits[PIDS]).value() <= _MOST_PIDS:
        detail = f"pids limit must be between {_FEWEST_PIDS} and {_MOST_PIDS}"
        yield invalid(f"spec.resources.limits[{PIDS}]", own.limits[PIDS], detail)
    for name, total in container_totals(spec)[0].items():
        if name in own.requests and total > parse(own.requests[name]):
            detail = f"must be greater than or equal to aggregate container requests of {total}"
            yield invalid(f"spec.resources.requests[{name}]", own.requests[name], detail)
    for index, container in enumerate(spec.containers):
        for name, limit in container.resources.limits.items():
            if parse(limit) > parse(own.limits.get(name, limit)):
                detail = f"must be less than or equal to pod limits of {own.limits[name]}"
                yield invalid(f"spec.resources.containers[{index}][{name}].limits", limit, detail)


def _toleration_problems(path: str, item: Toleration) -> Iterator[str]:
    if not item.key and item.operator != "Exists":
        yield invalid(f"{path}.operator", item.operator, "operator must be Exists when `key` is empty")
    if item.value and item.operator == "Exists":
        yield invalid(f"{path}.operator", item.value, "value must be empty when `operator` is 'Exists'")
    if item.toleration_seconds is not None and item.effect != "NoExecute":
        yield invalid(f"{path}.effect", item.effect, "effect must be 'NoExecute' when `tolerationSeconds` is set")
    yield from _one_of(f"{path}.operator", item.operator or None, "Equal", "Exists", "Lt", "Gt")
    yield from _one_of(f"{path}.effect", item.effect or None, "NoSchedule", "PreferNoSchedule", "NoExecute")


def _spread_problems(constraints: Iterable[TopologySpreadConstraint]) -> Iterator[str]:
    seen = set()
    for index, item in enumerate(constraints):
        path, action = f"spec.topologySpreadConstraints[{index}]", item.when_unsatisfiable
        for field, number in (("maxSkew", item.max_skew), ("minDomains", item.min_domains)):
            if number is not None and number <= 0:
                yield f"{path}.{field}: Invalid value: {number}: {_NOT_POSITIVE}"
        if not item.topology_key:
            yield f"{path}.topologyKey: Required value: can not be empty"
        yield from _one_of(f"{path}.whenUnsatisfiable", action, "DoNotSchedule", "ScheduleAnyway")
        yield from _one_of(f"{path}.nodeAffinityPolicy", item.node_affinity_policy, "Honor", "Ignore")
        yield from _one_of(f"{path}.nodeTaintsPolicy", item.node_taints_policy, "Honor", "Ignore")
        if item.min_domains is not None and action != "DoNotSchedule":
            yield f"{path}.minDomains: can only use minDomains if whenUnsatisfiable=DoNotSchedule, not {action}"
        if (item.topology_key, action) in seen:
            yield f"{path}: Duplicate value: {{{item.topology_key}, {action}}}"
        seen.add((item.topology_key, action))


def _weight_problems(spec: PodSpec) -> Iterator[str]:
    if spec.affinity is None:
        return
    for rules in (spec.affinity.node_affinity, spec.affinity.pod_affinity, spec.affinity.pod_anti_affinity):
        for term in rules.preferred_during_scheduling_ignored_during_execution if rules else ():
            if not 1 <= term.weight <= 100:
                yield f"spec.affinity: Invalid value: {term.weight}: weight must be in the range 1-100"


def _port_problems(spec: PodSpec) -> Iterator[str]:
    seen = set()
    for index, container in enumerate(spec.containers):
        for number, port in enumerate(container.ports):
            path = f"spec.containers[{index}].ports[{number}]"
            address = f"{port.protocol}/{port.host_ip}/{port.host_port}"
            if not 0 <= port.host_port <= 65535:
                yield f"{path}.hostPort: Invalid value: {port.host_port}: must be between 1 and 65535, inclusive"
            if port.host_port and address in seen:
                yield f'{path}.hostPort: Duplicate value: "{address}"'
            seen.add(address)
            yield from _one_of(f"{path}.protocol", port.protocol or None, "SCTP", "TCP", "UDP")


def _one_of(path: str, value: str | None, *supported: str) -> Iterator[str]:
    if value is not None and value not in supported:
        yield not_supported(path, value, supported)
