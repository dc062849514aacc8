"""Applies the defaults and bounds of a LimitRange. Source: plugin/pkg/admission/limitranger."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.validation import aggregate
from scheduler.simulate.admission.errors import ForbiddenError
from scheduler.simulate.admission.pod_resources import parsed, pod_totals

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

    from scheduler.api.admission import LimitRange, LimitRangeItem
    from scheduler.api.objects import PersistentVolumeClaim
    from scheduler.api.pod import Container, PodSpec
    from scheduler.api.requests import Amounts

_CLAIM: Final = "PersistentVolumeClaim"


def apply_limit_defaults(spec: PodSpec, limit_range: LimitRange) -> PodSpec:
    """Give each container the default requests and limits that it lacks."""
    requests: dict[str, str] = {}
    limits: dict[str, str] = {}
    for item in limit_range.spec.limits:
        if item.type == "Container":
            requests |= item.default_request
            limits |= item.default

    def apply(container: Container) -> Container:
        own = container.resources
        return replace(container, resources=replace(own, requests=requests | own.requests, limits=limits | own.limits))

    return replace(
        spec, containers=tuple(map(apply, spec.containers)), init_containers=tuple(map(apply, spec.init_containers))
    )


def check_pod_limits(spec: PodSpec, limit_range: LimitRange) -> None:
    """Raise ForbiddenError if the pod or one of its containers is out of bounds."""
    resources = (container.resources for container in (*spec.containers, *spec.init_containers))
    containers = [(parsed(each.requests), parsed(each.limits)) for each in resources]
    _check(limit_range, {"Container": containers, "Pod": [pod_totals(spec)]})


def check_claim_limits(claim: PersistentVolumeClaim, limit_range: LimitRange) -> None:
    """Raise ForbiddenError if the claim's request is out of bounds."""
    _check(limit_range, {_CLAIM: [(parsed(claim.spec.resources.requests), {})]})


def _check(limit_range: LimitRange, subjects: Mapping[str, list[tuple[Amounts, Amounts]]]) -> None:
    problems: list[str] = []
    for item in limit_range.spec.limits:
        for requests, limits in subjects.get(item.type, ()):
            request, limit = ("request", requests), ("limit", limits)
            problems += _bound_problems(item, "minimum", request, limit)
            if item.type == _CLAIM:
                problems += _bound_problems(item, "maximum", request, limit)
            else:
                problems += _bound_problems(item, "maximum", limit, request)
                problems += _ratio_problems(item, requests, limits)
    if problems:
        raise ForbiddenError("LimitRanger", aggregate(problems))


def _bound_problems(
    item: LimitRangeItem, side: str, required: tuple[str, Amounts], optional: tuple[str, Amounts]
) -> Iterator[str]:
    bounds, outside = (item.min, -1) if side == "minimum" else (item.max, 1)
    for name, bound in parsed(bounds).items():
        rule = f"{side} {name} usage per {item.type} is {bound}"
        if name not in required[1]:
            yield f"{rule}.  No {required[0]} is specified"
            continue
        for label, amounts in (required, optional):
            if amounts.get(name, bound).compare(bound) == outside:
                yield f"{rule}, but {label} is {amounts[name]}"
                break


def _ratio_problems(item: LimitRangeItem, requests: Amounts, limits: Amounts) -> Iterator[str]:
    for name, bound in parsed(item.max_limit_request_ratio).items():
        rule = f"{name} max limit to request ratio per {item.type} is {bound}"
        request, limit = (each[name].milli_value() if name in each else 0 for each in (requests, limits))
        if not (request and limit):
            absent = "limit" if request else "request"
            yield f"{rule}, but no {absent} is specified or {absent} is 0"
        elif limit / request * 1000 > bound.milli_value():
            yield f"{rule}, but provided ratio is {limit / request:f}"
