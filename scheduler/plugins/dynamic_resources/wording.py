"""Phrases about requests and rejected devices."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.devices.barriers import NODE_FEATURE
from scheduler.devices.requests import Cause, expression_of
from scheduler.devices.unsupported import BY_NAME, SKIP_NODE_OPERATIONS
from scheduler.plugins.dynamic_resources.extended import UNWRITTEN

if TYPE_CHECKING:
    from scheduler.api.devices import DeviceConstraint, DeviceTaint
    from scheduler.devices.pools import PoolDevice
    from scheduler.devices.requests import Rejection, Request

_LONGEST_EXPRESSION: Final = 120
_PLAIN: Final = {
    Cause.OTHER_NODE: "attached to another node",
    Cause.IN_USE: "in use",
    Cause.TAKEN: "needed for another request of the pod",
    Cause.NODE_FEATURE: f"in a slice with {SKIP_NODE_OPERATIONS.name}, and the node does not declare {NODE_FEATURE}",
}


def request_text(request: Request, source: str = "") -> str:
    """Return "request gpu of claim trainer", or the class for an extended resource. `source` replaces the claim."""
    if request.claim.metadata.name == UNWRITTEN:
        return f"the extended resource of class {request.spec.device_class_name}"
    name, _, alternative = request.name.partition("/")
    source = source or f"claim {request.claim.metadata.name}"
    return f"request {name}{alternative and f' (alternative {alternative})'} of {source}"


def rejection_text(request: Request, entry: PoolDevice, rejection: Rejection) -> str:
    """Return why a device was rejected, as a phrase that follows "is" or "are"."""
    cause, subject = rejection
    if cause in _PLAIN:
        return _PLAIN[cause]
    if isinstance(subject, str):
        if cause is Cause.UNSUPPORTED:
            return f"withheld because of {BY_NAME[subject].clause}"
        if cause is Cause.COUNTER:
            counter_set, _, counter = subject.partition("/")
            return f"short of counter {counter} in counter set {counter_set}"
        return f"unable to provide {request.wanted(entry).get(subject) or 'the default amount'} of capacity {subject}"
    if cause is Cause.TAINT:
        return f"tainted with {taint_text(entry.taints[subject])}"
    if cause is Cause.CONSTRAINT:
        return f"ruled out by the constraint {constraint_text(request.claim.spec.devices.constraints[subject])}"
    if cause is Cause.SELECTOR:
        return f"rejected by the selector {shortened(expression_of(request.spec.selectors[subject]))}"
    expression = shortened(expression_of(request.device_class.spec.selectors[subject]))
    return f"rejected by the selector {expression} of class {request.spec.device_class_name}"


def taint_text(taint: DeviceTaint) -> str:
    """Return "key=value:Effect"."""
    return f"{taint.key}{taint.value and f'={taint.value}'}:{taint.effect}"


def constraint_text(constraint: DeviceConstraint) -> str:
    """Return a constraint as in YAML."""
    if constraint.match_attribute is not None:
        return f"matchAttribute: {constraint.match_attribute}"
    return f"distinctAttribute: {constraint.distinct_attribute}"


def shortened(expression: str) -> str:
    """Return an expression on one line, in backticks, and cut if it is long."""
    line = " ".join(expression.split())
    return f"`{line if len(line) <= _LONGEST_EXPRESSION else line[:_LONGEST_EXPRESSION] + '...'}`"
