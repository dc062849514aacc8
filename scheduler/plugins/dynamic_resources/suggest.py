"""Suggests changes to claims and taint rules, and releasing devices that other claims hold."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from msgspec.structs import replace

from scheduler.api.devices import DeviceTaintRuleSpec, DeviceToleration
from scheduler.devices.requests import ALL, Cause, expression_of
from scheduler.framework.explain.suggestion import Suggestion
from scheduler.framework.explain.wording import count
from scheduler.plugins.dynamic_resources import wording
from scheduler.plugins.dynamic_resources.analysis import shortages
from scheduler.plugins.dynamic_resources.extended import UNWRITTEN
from scheduler.plugins.dynamic_resources.kinds import CLAIMS, TAINT_RULES
from scheduler.plugins.dynamic_resources.releases import releases

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.api.devices import DeviceClaim, DeviceTaint
    from scheduler.devices.pools import PoolDevice
    from scheduler.devices.requests import Rejection, Request
    from scheduler.framework.explain.suggestion import Option
    from scheduler.framework.explain.survey import Survey

_NODES: Final = 8
"""How many kinds of node are examined."""
_RULE_COST, _CLAIM_COST = 20, 40


def options(survey: Survey) -> Iterator[Option]:
    """Yield each distinct change that could remove a reason against a device."""
    shortfalls = [shortfall for shortage in shortages(survey)[:_NODES] for shortfall in shortage.shortfalls]
    changes: dict[object, Suggestion] = {}
    for request, _, _, rejected in shortfalls:
        for entry, rejection in rejected.items():
            for change in _against(survey, request, entry, rejection):
                changes.setdefault(change.what(()), change)
    yield from ((change,) for change in changes.values())
    for request in {each.request.position: each.request for each in shortfalls}.values():
        yield _fewer(survey, request)
    yield releases(survey)


def _against(survey: Survey, request: Request, entry: PoolDevice, rejection: Rejection) -> Iterator[Suggestion]:
    cause, index = rejection
    if isinstance(index, str):
        return
    if cause is Cause.TAINT:
        yield from _rule_deletions(survey, entry.taints[index])
    if request.claim.metadata.name == UNWRITTEN:
        return
    spec, devices, where = request.spec, request.claim.spec.devices, _request_text(survey, request)
    if cause is Cause.TAINT:
        taint = entry.taints[index]
        tolerations = (*spec.tolerations, DeviceToleration(key=taint.key, value=taint.value, effect=taint.effect))
        text = wording.taint_text(taint)
        edited = _with_request(request, tolerations=tolerations)
        yield _edit(survey, request, "tolerateDeviceTaint", {"taint": text}, f"tolerating {text} in {where}", edited)
    elif cause is Cause.SELECTOR:
        expression = expression_of(spec.selectors[index])
        edited = _with_request(request, selectors=(*spec.selectors[:index], *spec.selectors[index + 1 :]))
        what = f"dropping the selector {wording.shortened(expression)} from {where}"
        yield _edit(survey, request, "dropDeviceSelector", {"selector": expression}, what, edited)
    elif cause is Cause.CONSTRAINT:
        text = wording.constraint_text(devices.constraints[index])
        edited = replace(devices, constraints=(*devices.constraints[:index], *devices.constraints[index + 1 :]))
        what = f"dropping the constraint {text} from {_source_text(survey, request)}"
        yield _edit(survey, request, "dropDeviceConstraint", {"constraint": text}, what, edited)


def _fewer(survey: Survey, request: Request) -> Option:
    """Return the smaller counts of a request, the largest first."""
    if request.spec.allocation_mode == ALL or request.claim.metadata.name == UNWRITTEN:
        return ()
    where = _request_text(survey, request)
    return tuple(
        _edit(
            survey,
            request,
            "fewerDevices",
            {"count": str(number)},
            f"asking for {count(number, 'device')} instead of {request.spec.count} in {where}",
            _with_request(request, count=number),
        )
        for number in range(min(request.spec.count, 33) - 1, 0, -1)
    )


def _with_request(request: Request, **fields: Any) -> DeviceClaim:
    """Return the claim's devices with other values in one request."""
    devices, (_, index, rank) = request.claim.spec.devices, request.position
    old, spec = devices.requests[index], replace(request.spec, **fields)
    if old.first_available:
        new = replace(old, first_available=(*old.first_available[:rank], spec, *old.first_available[rank + 1 :]))
    else:
        new = replace(old, exactly=spec)
    return replace(devices, requests=(*devices.requests[:index], new, *devices.requests[index + 1 :]))


def _template_of(survey: Survey, request: Request) -> str:
    """Return the ResourceClaimTemplate that the request's claim was generated from, or ""."""
    names, entries = survey.pod.claim_names, survey.pod.shape.pod.spec.resource_claims
    own = (entry for entry in entries if names.get(entry.name) == request.claim.metadata.name)
    return next((entry.resource_claim_template_name or "" for entry in own), "")


def _source_text(survey: Survey, request: Request) -> str:
    """Name the object that a user edits to change a request."""
    template = _template_of(survey, request)
    return f"claim template {template}" if template else f"claim {request.claim.metadata.name}"


def _request_text(survey: Survey, request: Request) -> str:
    return wording.request_text(request, _source_text(survey, request))


def _edit(
    survey: Survey, request: Request, kind: str, details: dict[str, str], what: str, devices: DeviceClaim
) -> Suggestion:
    claim = replace(request.claim, spec=replace(request.claim.spec, devices=devices))
    name, _, alternative = request.name.partition("/")
    optional = {"alternative": alternative, "template": _template_of(survey, request)}
    details = {"claim": claim.metadata.name, "request": name, **details, **{k: v for k, v in optional.items() if v}}
    return Suggestion(kind=kind, details=details, cost=_CLAIM_COST, what=lambda _: what, objects=((CLAIMS.key, claim),))


def _rule_deletions(survey: Survey, taint: DeviceTaint) -> Iterator[Suggestion]:
    for rule in survey.state.objects.all(TAINT_RULES.key):
        if rule.spec.taint == taint:
            yield _rule_deletion(rule.metadata.name, replace(rule, spec=DeviceTaintRuleSpec()))


def _rule_deletion(name: str, inactive: object) -> Suggestion:
    return Suggestion(
        kind="deleteDeviceTaintRule",
        details={"rule": name},
        cost=_RULE_COST,
        what=lambda _: f"deleting the DeviceTaintRule {name}",
        objects=((TAINT_RULES.key, inactive),),
        kubectl=[["delete", "devicetaintrule", name]],
    )
