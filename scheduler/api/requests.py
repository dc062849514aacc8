"""Computes pod resource requests as kube-scheduler does.

Amounts add up as exact decimals and are rounded up once, at the end. Results are in milli-CPU for cpu and
whole units otherwise. All functions raise QuantityError if a quantity of the pod doesn't parse.

An API server never shows an empty resource list, so an empty one counts as absent here. `release` is the Kubernetes
release whose arithmetic applies.

Source: k8s.io/component-helpers/resource/helpers.go; k8s.io/kubernetes pkg/scheduler/framework/types.go
(CalculateResource), pkg/scheduler/framework/plugins/noderesources.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Final, NamedTuple

from scheduler.api.conditions import POD_RESIZE_PENDING, is_resize_infeasible
from scheduler.api.int64 import MAX_INT64
from scheduler.api.meta import ResourceRequirements
from scheduler.api.pod import Container, ContainerStatus, Pod, PodSpec, PodStatus
from scheduler.api.quantity import ZERO, Quantity, parse
from scheduler.api.resource_names import CPU, EPHEMERAL_STORAGE, MEMORY, is_pod_level, is_scalar
from scheduler.version import BASE_RELEASE, Release

#: The default requests for scoring a container that has none, in milli-CPU and bytes.
DEFAULT_MILLI_CPU: Final = 100
DEFAULT_MEMORY: Final = 200 * 1024 * 1024

Amounts = dict[str, Quantity]
_Texts = Mapping[str, str]
# Selects a container's requests, given those in its spec, its status, and a fallback for an empty status.
_Choice = Callable[[_Texts, ContainerStatus | None, _Texts], _Texts]

_DEFAULTS: Final[Mapping[str, Quantity]] = {
    CPU: parse(f"{DEFAULT_MILLI_CPU}m"),
    MEMORY: parse(str(DEFAULT_MEMORY)),
}
_NO_DEFAULTS: Final[Mapping[str, Quantity]] = {}


class PodUsage(NamedTuple):
    """The resources that an assigned pod uses on its node.

    ``thousandths`` holds a request's milli-value if that differs from 1000 times the request, because of rounding or
    int64 overflow. It never holds cpu, which is in thousandths already.
    """

    requests: dict[str, int]
    nonzero_cpu: int
    nonzero_memory: int
    thousandths: dict[str, int]


def incoming_requests(pod: Pod) -> dict[str, int]:
    """Return a pod's requests for filtering (``computePodResourceRequest``).

    Only resources that the scheduler counts are included. An amount can be 0 and is never negative.
    """
    amounts = _pod_requests(pod, use_status=False, pod_level=True)
    return {name: max(0, amount) for name, amount in _counted(amounts).items()}


def existing_requests(pod: Pod, release: Release = BASE_RELEASE) -> PodUsage:
    """Return an assigned pod's usage, including an in-place resize and devices (``PodInfo.CalculateResource``)."""
    amounts = _pod_requests(pod, use_status=True, pod_level=True, release=release)
    defaults = _DEFAULTS
    if release < (1, 38) and _has_pod_level_requests(pod):
        defaults = {name: amount for name, amount in _DEFAULTS.items() if name not in amounts}
    nonzero = amounts
    if defaults:
        nonzero = _pod_requests(pod, use_status=True, pod_level=True, defaults=defaults, release=release)
    requests = _counted(amounts)
    exact = {name: amounts[name].milli_value() for name in requests if name != CPU}
    thousandths = {name: amount for name, amount in exact.items() if amount != 1000 * requests[name]}
    return PodUsage(requests, _number(CPU, nonzero), _number(MEMORY, nonzero), thousandths)


def scored_requests(pod: Pod, *, nonzero: bool, pod_level: bool, release: Release = BASE_RELEASE) -> dict[str, int]:
    """Return a pod's requests for scoring (``calculatePodResourceRequest``).

    With ``nonzero``, containers without a request for cpu or memory get the defaults. ``pod_level`` includes the
    pod-level requests and the pod's status. NodeResourcesBalancedAllocation takes ``nonzero=False, pod_level=True``,
    which equals ``existing_requests`` for the resources that the scheduler counts. A resource that isn't in the result
    counts as 0.
    """
    defaults = _DEFAULTS if nonzero else _NO_DEFAULTS
    amounts = _pod_requests(pod, use_status=pod_level, pod_level=pod_level, defaults=defaults, release=release)
    return {name: _number(name, amounts) for name in amounts}


def fit_scored_requests(pod: Pod, release: Release) -> dict[str, int]:
    """Return the requests that NodeResourcesFit scores. Before 1.38 it sees only those in the containers' specs."""
    return scored_requests(pod, nonzero=True, pod_level=release >= (1, 38), release=release)


def exact_requests(pod: Pod) -> Amounts:
    """Return a pod's unrounded requests, including overhead, an in-place resize and devices."""
    return _pod_requests(pod, use_status=True, pod_level=True)


def usage_status(pod: Pod) -> PodStatus | None:
    """Return the fields of a pod's status that change its usage, or None if there are none."""
    status = pod.status
    containers: tuple[ContainerStatus, ...] = ()
    init_containers: tuple[ContainerStatus, ...] = ()
    if status.container_statuses or status.init_container_statuses:  # empty until the pod starts
        containers = tuple(s for s in status.container_statuses if _reports_resize(s))
        init_containers = tuple(s for s in status.init_container_statuses if _reports_resize(s))
    infeasible = bool(status.conditions) and is_resize_infeasible(pod)
    if (
        not (containers or init_containers or infeasible)
        and status.resources is None
        and status.allocated_resources is None
        and not (status.extra_node_allocatable_resources or status.node_allocatable_resource_claim_statuses)
    ):
        return None
    return PodStatus(
        conditions=tuple(c for c in status.conditions if infeasible and c.type == POD_RESIZE_PENDING)[:1],
        container_statuses=containers,
        init_container_statuses=init_containers,
        allocated_resources=status.allocated_resources,
        resources=status.resources,
        extra_node_allocatable_resources=status.extra_node_allocatable_resources,
        node_allocatable_resource_claim_statuses=status.node_allocatable_resource_claim_statuses,
    )


def _reports_resize(status: ContainerStatus) -> bool:
    return status.allocated_resources is not None or status.resources is not None


def container_totals(spec: PodSpec) -> tuple[Amounts, Amounts]:
    """Return the peak requests and limits of a pod's containers."""
    return _peak(spec, lambda c: _parsed(c.resources.requests)), _peak(spec, lambda c: _parsed(c.resources.limits))


def _pod_requests(
    pod: Pod,
    *,
    use_status: bool,
    pod_level: bool,
    defaults: Mapping[str, Quantity] = _NO_DEFAULTS,
    release: Release = BASE_RELEASE,
) -> Amounts:
    """Return a pod's requests, as ``PodRequests`` in component-helpers does."""
    if use_status and _is_resized(pod, release):
        amounts = _resized_requests(pod, defaults, release)
    else:
        amounts = _aggregated(pod, _spec_requests, use_status=False, defaults=defaults)
        if use_status:
            _add(amounts, _held_through_devices(pod))
    if pod_level and _has_pod_level_requests(pod):
        amounts.update(_pod_level_requests(pod, use_status=use_status, release=release))
    if pod.spec.overhead:
        _add(amounts, _parsed(pod.spec.overhead))
    return amounts


def _held_through_devices(pod: Pod) -> Amounts:
    """Return the node's own resources, such as CPU, that a bound pod's devices take.

    The API server stores them only with the gate DRANodeAllocatableResources, so they count wherever they appear.
    """
    held: Amounts = {}
    if not pod.spec.node_name:
        return held
    for entry in pod.status.extra_node_allocatable_resources:
        if not entry.container_name:  # includes the containers' entries
            return _parsed(entry.requests)
    for claim in pod.status.node_allocatable_resource_claim_statuses:
        texts = [(mapped.name, mapped.quantity) for mapped in claim.mapping]
        for overhead in claim.overhead:
            texts.append((overhead.name, overhead.per_pod))
            texts += [(overhead.name, overhead.per_container)] * len(claim.containers)
        for name, text in texts:
            if text is not None:
                _add(held, {name: parse(text)})
    return held


def _is_resized(pod: Pod, release: Release) -> bool:
    """Return whether the status can give requests that differ from the spec's."""
    status = pod.status
    if status.allocated_resources is not None or is_resize_infeasible(pod) or _removed_containers(pod, release):
        return True
    spec = {c.name: c.resources.requests for c in (*pod.spec.containers, *pod.spec.init_containers)}
    for container in (*status.container_statuses, *status.init_container_statuses):
        requests = spec.get(container.name)
        if requests is None:
            continue
        if container.allocated_resources is not None and container.allocated_resources != requests:
            return True
        in_force = container.resources.requests if container.resources is not None else None
        if in_force is not None and in_force != requests:
            return True
    return False


def _removed_containers(pod: Pod, release: Release) -> list[ContainerStatus]:
    """Return the statuses of containers that have left the spec, which is possible from 1.38.

    kube-scheduler counts them while they run. Berth does not read their state, and counts all that have a status.
    """
    if release < (1, 38):
        return []
    names = {container.name for container in (*pod.spec.containers, *pod.spec.init_containers)}
    return [status for status in pod.status.container_statuses if status.name not in names]


def _resized_requests(pod: Pod, defaults: Mapping[str, Quantity], release: Release) -> Amounts:
    """Return the per-resource maximum of the spec's, the allocated and the actuated requests."""
    status, held = pod.status, _held_through_devices(pod)
    in_force = status.resources.requests if status.resources is not None else None
    if status.allocated_resources is not None and in_force is not None:
        allocated, actuated = _reported(pod, status.allocated_resources, release), _reported(pod, in_force, release)
    else:
        removed = _removed_containers(pod, release)
        allocated = _aggregated(pod, _allocated_requests, use_status=True, defaults=defaults, removed=removed)
        actuated = _aggregated(pod, _actuated_requests, use_status=True, defaults=defaults, removed=removed)
        _add(allocated, held)
    if is_resize_infeasible(pod):
        return _largest(actuated, allocated)
    spec = _aggregated(pod, _spec_requests, use_status=True, defaults=defaults)
    _add(spec, held)
    return _largest(spec, actuated, allocated)


def _reported(pod: Pod, totals: _Texts | None, release: Release) -> Amounts:
    """Parse totals from the pod's status. They include the overhead, which releases before 1.38 thus count twice."""
    amounts = _parsed(totals or {})
    if release >= (1, 38):
        for name in amounts.keys() & pod.spec.overhead.keys():
            amounts[name] = max(amounts[name] - parse(pod.spec.overhead[name]), ZERO)
    return amounts


def _pod_level_requests(pod: Pod, *, use_status: bool, release: Release) -> Amounts:
    spec, status = pod.spec.resources or ResourceRequirements(), pod.status
    requests = _parsed(spec.requests)
    has_totals = status.resources is not None or (release >= (1, 38) and status.allocated_resources is not None)
    if use_status and has_totals:
        if is_resize_infeasible(pod):
            requests = {}
        in_force = _reported(pod, status.resources.requests if status.resources else None, release)
        requests = _largest(requests, in_force, _reported(pod, status.allocated_resources, release))
    return {name: amount for name, amount in requests.items() if is_pod_level(name)}


def _has_pod_level_requests(pod: Pod) -> bool:
    return pod.spec.resources is not None and any(is_pod_level(name) for name in pod.spec.resources.requests)


def _aggregated(
    pod: Pod,
    choice: _Choice,
    *,
    use_status: bool,
    defaults: Mapping[str, Quantity],
    removed: Sequence[ContainerStatus] = (),
) -> Amounts:
    statuses: dict[str, ContainerStatus] = {}
    if use_status:
        for status in (*pod.status.container_statuses, *pod.status.init_container_statuses):
            statuses.setdefault(status.name, status)
    infeasible = use_status and is_resize_infeasible(pod)

    def requests_of(container: Container) -> Amounts:
        spec = container.resources.requests
        requests = _parsed(choice(spec, statuses.get(container.name), {} if infeasible else spec))
        return {**defaults, **requests} if defaults else requests

    return _peak(pod.spec, requests_of, [_parsed(choice({}, status, {})) for status in removed])


def _peak(spec: PodSpec, requests_of: Callable[[Container], Amounts], removed: Sequence[Amounts] = ()) -> Amounts:
    """Return the larger of the sum of containers and sidecars, and each init container plus the sidecars before it."""
    total: Amounts = {}
    for requests in removed:
        _add(total, requests)
    for container in spec.containers:
        _add(total, requests_of(container))
    sidecars: Amounts = {}
    peak: Amounts = {}
    for container in spec.init_containers:
        requests = requests_of(container)
        if container.restart_policy == "Always":
            _add(total, requests)
            _add(sidecars, requests)
            requests = sidecars
        else:
            _add(requests, sidecars)
        _raise_to(peak, requests)
    _raise_to(total, peak)
    return total


def _spec_requests(spec: _Texts, _status: ContainerStatus | None, _fallback: _Texts) -> _Texts:
    return spec


def _allocated_requests(_spec: _Texts, status: ContainerStatus | None, fallback: _Texts) -> _Texts:
    allocated = status.allocated_resources if status is not None else None
    return fallback if allocated is None else allocated


def _actuated_requests(spec: _Texts, status: ContainerStatus | None, fallback: _Texts) -> _Texts:
    if status is not None and status.resources is not None and status.resources.requests is not None:
        return status.resources.requests
    return _allocated_requests(spec, status, fallback)


def _parsed(resources: _Texts) -> Amounts:
    return {name: parse(text) for name, text in resources.items()}


def _add(total: Amounts, more: Mapping[str, Quantity]) -> None:
    for name, amount in more.items():
        present = total.get(name)
        total[name] = amount if present is None else present + amount


def _raise_to(total: Amounts, more: Mapping[str, Quantity]) -> None:
    for name, amount in more.items():
        present = total.get(name)
        if present is None or amount > present:
            total[name] = amount


def _largest(*amounts: Mapping[str, Quantity]) -> Amounts:
    result: Amounts = {}
    for each in amounts:
        _raise_to(result, each)
    return result


def _number(name: str, amounts: Mapping[str, Quantity]) -> int:
    amount = amounts.get(name)
    if amount is None:
        return 0
    number = amount.milli_value() if name == CPU else amount.value()
    # kube-scheduler keeps a request that wraps to a negative number, which frees room on the pod's node.
    return MAX_INT64 if number < 0 < amount.unscaled else number


def _counted(amounts: Mapping[str, Quantity]) -> dict[str, int]:
    return {
        name: _number(name, amounts) for name in amounts if name in (CPU, MEMORY, EPHEMERAL_STORAGE) or is_scalar(name)
    }
