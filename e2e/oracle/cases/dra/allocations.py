"""Generates claims that are already allocated, for other pods and for the pod to be placed."""

from __future__ import annotations

from typing import TYPE_CHECKING

from e2e.oracle.cases.dra.devices import BINDING_CONDITIONS, FAILURE_CONDITION
from e2e.oracle.cases.dra.draft import only_node
from e2e.oracle.cases.dra.pools import node_selector

if TYPE_CHECKING:
    from e2e.oracle.cases.case import Object
    from e2e.oracle.cases.dra.draft import Draft, Published

_LONG_AGO = "2020-01-01T00:00:00Z"
_FAR_AHEAD = "2200-01-01T00:00:00Z"
"""Allocation times for which the binding timeout has and has not passed, whenever the case is run."""


def add_other_claims(draft: Draft) -> None:
    """Allocate some of the devices, or shares of them, to other pods."""
    density = draft.r.choice([0, 0.15, 0.15, 0.3, 0.6])
    taken = [one for one in draft.free for _ in range(2 if _shareable(one) else 1) if draft.p(density)]
    for number, one in enumerate(taken):
        if one in draft.free:
            claim = add_allocated(draft, f"used-{number}", one, draft.r.choice(["default", "default", "other"]))
            claim["status"]["reservedFor"] = [consumer(f"user-{number}")] if draft.p(0.9) else []


def add_allocated(draft: Draft, name: str, held: Published, namespace: str = "default") -> Object:
    """Add a claim to which this device is allocated."""
    draft.case.ns(namespace)
    exactly: Object = {"deviceClassName": "any"}
    result: Object = {"request": "r", "driver": held.driver, "pool": held.pool, "device": held.device["name"]}
    if draft.uses("admin", 0.3):
        exactly["adminAccess"] = result["adminAccess"] = True
    # A device may have become shareable since it was allocated. The reverse is a deliberate difference (README.md).
    if _shareable(held) and draft.p(0.95):
        result["shareID"] = f"00000000-0000-4000-8000-{len(draft.case.objs):012d}"
        amounts = {"memory": ["0", "4Gi", "8Gi", "14Gi"], "cores": ["500m", "1", "2"]}
        result["consumedCapacity"] = {key: draft.r.choice(amounts[key]) for key in held.device["capacity"]}
    elif "adminAccess" not in result:
        draft.free.remove(held)
    allocation: Object = {"devices": {"results": [result]}}
    if held.node:
        allocation["nodeSelector"] = only_node(held.node)
    elif draft.p(0.7):
        allocation["nodeSelector"] = node_selector(draft)
    claim = draft.add_claim(name, {"requests": [{"name": "r", "exactly": exactly}]}, namespace)
    claim["status"] = {"allocation": allocation}
    return claim


def add_own_allocated(draft: Draft, name: str, *, releasable: bool) -> Object:
    """Add an allocated claim of the pod. Unless it is `releasable`, another pod uses it too."""
    r = draft.r
    claim = add_allocated(draft, name, r.choice(draft.free))
    status, target, other = claim["status"], consumer("target"), consumer("other")
    users = [[other], [target, other]]
    status["reservedFor"] = r.choice([[], [], [], [target], [target], *users] if releasable else users)
    if draft.p(0.15):
        status["allocation"]["nodeSelector"] = only_node("gone")
    if draft.uses("alternatives", 0.7):
        _as_alternative(draft, claim)
    if draft.uses("binding") or draft.p(0.2):
        _await_binding(draft, status)
    return claim


def consumer(pod: str) -> Object:
    """Return a pod's entry in `reservedFor`."""
    return {"resource": "pods", "name": pod, "uid": f"uid-{pod}"}


def _shareable(one: Published) -> bool:
    return bool(one.device.get("allowMultipleAllocations"))


def _as_alternative(draft: Draft, claim: Object) -> None:
    """Make the allocated request one of several alternatives, which counts toward the score."""
    result = claim["status"]["allocation"]["devices"]["results"][0]
    if "adminAccess" not in result:
        alternatives = [{"name": f"s{i}", "deviceClassName": "any"} for i in range(3)]
        claim["spec"]["devices"]["requests"] = [{"name": "r", "firstAvailable": alternatives}]
        result["request"] = f"r/s{draft.r.randrange(3)}"


def _await_binding(draft: Draft, status: Object) -> None:
    """Give the allocated device binding conditions that are pending, met, failed or timed out."""
    r = draft.r
    result = status["allocation"]["devices"]["results"][0]
    result["bindingConditions"] = list(BINDING_CONDITIONS[: r.randint(1, 2)])
    result["bindingFailureConditions"] = [FAILURE_CONDITION]
    if draft.p(0.85):
        status["allocation"]["allocationTimestamp"] = r.choice([_LONG_AGO, _FAR_AHEAD])
    if draft.p(0.8):
        odds = dict.fromkeys(BINDING_CONDITIONS, 0.7) | {FAILURE_CONDITION: 0.35}
        conditions = [
            {
                "type": condition,
                "status": "True" if draft.p(probability) else r.choice(["False", "Unknown"]),
                "reason": "Reported",
                "message": "",
                "lastTransitionTime": _LONG_AGO,
            }
            for condition, probability in odds.items()
            if draft.p(0.85)
        ]
        identity = {key: result[key] for key in ("driver", "pool", "device", "shareID") if key in result}
        status["devices"] = [{**identity, "conditions": conditions}]
