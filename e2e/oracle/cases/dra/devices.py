"""Generates single devices: attributes, capacities, request policies, taints and binding conditions."""

from __future__ import annotations

from typing import TYPE_CHECKING

from e2e.oracle.cases.dra.draft import NIC

if TYPE_CHECKING:
    from e2e.oracle.cases.case import Object
    from e2e.oracle.cases.dra.draft import Draft

PCIE_ROOT = "resource.kubernetes.io/pcieRoot"
TAINT_KEYS = ("broken", "example.com/draining")
BINDING_CONDITIONS = ("example.com/attached", "example.com/powered")
FAILURE_CONDITION = "example.com/failed"

_MEMORY_POLICIES = (
    {"default": "4Gi"},
    {"default": "4Gi", "validValues": ["2Gi", "4Gi", "8Gi"]},
    {"default": "8Gi", "validValues": ["8Gi", "16Gi"]},
    {"default": "4Gi", "validRange": {"min": "2Gi"}},
    {"default": "2Gi", "validRange": {"min": "2Gi", "max": "8Gi"}},
    {"default": "4Gi", "validRange": {"min": "1Gi", "step": "3Gi"}},
    {"default": "4Gi", "validRange": {"min": "0", "max": "12Gi", "step": "4Gi"}},
)
_CORE_POLICIES = (
    {"default": "0"},
    {"default": "500m", "validValues": ["500m", "2"]},
    {"default": "0.5", "validRange": {"min": "100m", "step": "200m"}},
    {"default": "1", "validRange": {"min": "1", "max": "2", "step": "1"}},
)


def device(draft: Draft, driver: str, name: str, *, remote: bool = False) -> Object:
    """Return a device. A `remote` one is attached over the network, so it more often has binding conditions."""
    found: Object = {"name": name, "attributes": _attributes(draft, driver), "capacity": _capacity(draft, driver)}
    if draft.uses("shares", 0.65):
        _share(draft, found)
    if draft.uses("taints", 0.3):
        found["taints"] = [taint(draft) for _ in range(draft.r.choice([1, 1, 2]))]
    if draft.uses("binding", 0.5 if remote else 0.15):
        found["bindingConditions"] = list(BINDING_CONDITIONS[: draft.r.randint(1, 2)])
        found["bindingFailureConditions"] = [FAILURE_CONDITION]
    if remote and draft.p(0.2):
        found["bindsToNode"] = draft.p(0.8)
    return found


def taint(draft: Draft) -> Object:
    """Return a device taint. The effect None only informs."""
    r = draft.r
    effect = r.choice(["NoSchedule", "NoSchedule", "NoExecute", "None"])
    found = {"key": r.choice(TAINT_KEYS), "effect": effect, "timeAdded": "2026-11-01T00:00:00Z"}
    return found | {"value": r.choice(["yes", "soon"])} if draft.p(0.5) else found


def _attributes(draft: Draft, driver: str) -> Object:
    r = draft.r
    found: Object = {
        # A name with the driver's domain means the same as one without.
        f"{driver}/numa" if draft.p(0.15) else "numa": {"int": r.randint(0, 1)},
        "ecc": {"bool": draft.p(0.7)},
        "driverVersion": {"version": r.choice(["1.2.3", "2.0.0", "2.0.0", "2.0.0-rc.1", "2.0.0+build.5"])},
    }
    if draft.p(0.92):
        found["model"] = {"string": r.choice(["a100", "h100", "l4"])}
    if draft.p(0.9):
        # Values of different types never match, although Python has 1 == True.
        mixed = [{"int": 1}, {"bool": True}, {"string": "1.0.0"}, {"version": "1.0.0"}]
        found[PCIE_ROOT] = r.choice(mixed) if draft.p(0.25) else {"string": r.choice(["pci0", "pci1"])}
    return found


def _capacity(draft: Draft, driver: str) -> Object:
    found = {"memory": {"value": draft.r.choice(["16Gi", "40Gi", "80Gi", "42949672960"])}}
    if draft.p(0.7 if driver == NIC else 0.3):
        found["cores"] = {"value": draft.r.choice(["2", "2500m", "4"])}
    return found


def _share(draft: Draft, shared: Object) -> None:
    shared["allowMultipleAllocations"] = True
    for name, policies in (("memory", _MEMORY_POLICIES), ("cores", _CORE_POLICIES)):
        if name in shared["capacity"] and draft.p(0.75):
            shared["capacity"][name]["requestPolicy"] = draft.r.choice(policies)
