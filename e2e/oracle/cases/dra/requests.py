"""Generates device classes and the specs of claims: requests, selectors, constraints and configuration."""

from __future__ import annotations

from typing import TYPE_CHECKING

from e2e.oracle.cases.dra.devices import PCIE_ROOT, TAINT_KEYS
from e2e.oracle.cases.dra.draft import GPU, NIC, selectors

if TYPE_CHECKING:
    from e2e.oracle.cases.case import Object
    from e2e.oracle.cases.dra.draft import Draft

_ATTRIBUTES = "device.attributes[device.driver]"
_MEMORY = "device.capacity[device.driver].memory"
IS_GPU = f'device.driver == "{GPU}"'
IS_BIG = f'device.capacity["{GPU}"].memory.compareTo(quantity("40Gi")) >= 0'
"""Fails on the devices of other drivers, so it must follow IS_GPU."""
SELECTORS = (
    f"{_ATTRIBUTES}.ecc",
    f"{_ATTRIBUTES}.numa == 0",
    f'{_MEMORY}.isGreaterThan(quantity("20Gi"))',
    f'{_MEMORY} == quantity("40Gi") || !{_ATTRIBUTES}.ecc',
    f'{_ATTRIBUTES}.driverVersion.isGreaterThan(semver("1.5.0"))',
    f'{_ATTRIBUTES}.driverVersion.compareTo(semver("2.0.0")) == 0',
    f'"model" in {_ATTRIBUTES} && {_ATTRIBUTES}.model in ["h100", "l4"]',
    f'has(device.attributes["{GPU}"].model) && device.attributes["{GPU}"].model.endsWith("100")',
    f'{_ATTRIBUTES}.?model.orValue("l4") != "a100"',
    f"cel.bind(a, {_ATTRIBUTES}, a.ecc || a.numa > 0)",
    '"pcieRoot" in device.attributes["resource.kubernetes.io"]',
    "!device.allowMultipleAllocations",
)
"""Expressions that can be evaluated for every generated device."""
_FAILING = (f'{_ATTRIBUTES}.model == "a100"', f'device.attributes["{GPU}"].ecc', f"1 / {_ATTRIBUTES}.numa == 1")
_CONSTRAINED = (
    f"{GPU}/model",
    f"{GPU}/numa",
    f"{GPU}/numa",
    f"{GPU}/ecc",
    f"{GPU}/driverVersion",
    PCIE_ROOT,
    PCIE_ROOT,
)


def add_classes(draft: Draft) -> None:
    """Add the classes that requests choose from."""
    classes = {GPU: [IS_GPU], "big": [IS_GPU, IS_BIG], "any": []}
    if draft.uses("nics"):
        classes[NIC] = [f'device.driver == "{NIC}"']
    for name, expressions in classes.items():
        add_class(draft, name, expressions)
    draft.classes = [GPU, GPU, *classes]


def add_class(draft: Draft, name: str, expressions: list[str]) -> Object:
    """Add a class with these selectors."""
    spec = {"selectors": selectors(*expressions)}
    if draft.uses("config", 0.6):
        spec["config"] = [draft.opaque() for _ in range(draft.r.choice([1, 1, 2]))]
    return draft.add("DeviceClass", name, spec)


def claim_spec(draft: Draft, most: int) -> Object:
    """Return the `devices` of a claim that asks for about `most` devices or fewer."""
    r = draft.r
    constrained = draft.uses("constraints", 0.8)
    # Asking for all devices is an error if they violate a constraint or a pool is broken.
    all_allowed = draft.uses("errors") or not (constrained or draft.uses("broken pools"))
    number = min(most, r.choice([1, 2, 2, 3] if constrained or draft.uses("config") else [1, 1, 2]))
    requests = [_request(draft, f"r{i}", most // number, all_allowed=all_allowed) for i in range(number)]
    spec = {"requests": requests if draft.p(0.99) else []}
    if constrained:
        spec["constraints"] = [_constraint(draft, spec["requests"]) for _ in range(r.choice([1, 1, 2]))]
    if draft.uses("config", 0.7):
        spec["config"] = [draft.opaque() | _references(draft, spec["requests"]) for _ in range(r.randint(1, 3))]
    return spec


def _request(draft: Draft, name: str, most: int, *, all_allowed: bool) -> Object:
    if draft.uses("alternatives", 0.7):
        alternatives = [
            {"name": f"s{i}", **_exactly(draft, most + (i == 0), selective=0.6, all_allowed=all_allowed)}
            for i in range(draft.r.choice([1, 2, 2, 3, 4]))
        ]
        return {"name": name, "firstAvailable": alternatives}
    exactly = _exactly(draft, most, selective=0.3, all_allowed=all_allowed)
    if draft.uses("admin", 0.6):
        exactly["adminAccess"] = draft.p(0.9)
    return {"name": name, "exactly": exactly}


def _exactly(draft: Draft, most: int, *, selective: float, all_allowed: bool) -> Object:
    r = draft.r
    found: Object = {"deviceClassName": r.choice(draft.classes) if draft.p(0.993) else "nosuch"}
    if draft.p(selective):
        found["selectors"] = selectors(*r.sample(SELECTORS, r.choice([1, 1, 1, 2])))
    if draft.uses("errors", 0.15):
        found["selectors"] = [*found.get("selectors", []), *selectors(r.choice(_FAILING))]
    if all_allowed and draft.p(0.15):
        found["allocationMode"] = "All"
    elif draft.p(0.5):
        found |= {"allocationMode": "ExactCount", "count": r.randint(1, min(most, 3))}
    if draft.uses("taints", 0.6):
        found["tolerations"] = [_toleration(draft) for _ in range(r.choice([1, 1, 2]))]
    if draft.uses("shares", 0.65) or draft.p(0.03):
        found["capacity"] = {"requests": _capacity(draft)}
    return found


def _capacity(draft: Draft) -> Object:
    found = {}
    if draft.p(0.85):
        found["memory"] = draft.r.choice(["0", "1Gi", "3Gi", "4Gi", "5G", "8192Mi", "10Gi", "16Gi", "20Gi", "40Gi"])
    if draft.p(0.25):
        found["cores"] = draft.r.choice(["50m", "0.3", "600m", "1", "1500m", "3"])
    if draft.p(0.02):
        found[f"{GPU}/memory"] = "1Gi"  # unlike an attribute, a capacity is matched only by its exact name
    return found


def _toleration(draft: Draft) -> Object:
    r = draft.r
    found: Object = {"key": r.choice(TAINT_KEYS)}
    found |= r.choice([{"operator": "Exists"}] * 3 + [{}, {"value": "yes"}, {"operator": "Equal", "value": "soon"}])
    if found.get("operator") == "Exists" and draft.p(0.3):
        del found["key"]
    if draft.p(0.4):
        found["effect"] = r.choice(["NoSchedule", "NoExecute"])
    if found.get("effect") == "NoExecute" and draft.p(0.5):
        found["tolerationSeconds"] = r.choice([0, 300])
    return found


def _constraint(draft: Draft, requests: list[Object]) -> Object:
    kind = draft.r.choice(["matchAttribute", "matchAttribute", "distinctAttribute"])
    return {kind: draft.r.choice(_CONSTRAINED), **_references(draft, requests)}


def _references(draft: Draft, requests: list[Object]) -> Object:
    """Return the `requests` field of a constraint or configuration, which applies to all requests if omitted."""
    names = [request["name"] for request in requests]
    names += [f"{one['name']}/{sub['name']}" for one in requests for sub in one.get("firstAvailable", [])]
    if not names or draft.p(0.4):
        return {}
    return {"requests": draft.r.sample(names, draft.r.randint(1, min(3, len(names))))}
