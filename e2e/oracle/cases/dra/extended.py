"""Generates extended resources that device classes back, alone or beside device plugins."""

from __future__ import annotations

from typing import TYPE_CHECKING

from e2e.oracle.cases.dra.allocations import add_allocated, consumer
from e2e.oracle.cases.dra.draft import GPU, owned_by
from e2e.oracle.cases.dra.requests import IS_BIG, IS_GPU, SELECTORS, add_class

if TYPE_CHECKING:
    from e2e.oracle.cases.case import Object
    from e2e.oracle.cases.dra.draft import Draft

IMPLICIT = "deviceclass.resource.kubernetes.io/"
_EXPLICIT = "example.com/gpu"
_SECOND = "example.com/fpga"
_PLUGIN_ONLY = "vendor.io/dongle"
_BALANCED = "NodeResourcesBalancedAllocation"
_SHAPE = [{"utilization": 0, "score": 0}, {"utilization": 60, "score": 9}, {"utilization": 100, "score": 4}]


def add_extended_resources(draft: Draft) -> None:
    """Add classes for extended resources, and make the pod request some."""
    r = draft.r
    # NodeResourcesBalancedAllocation crashes kube-scheduler if it scores a class with selectors.
    configured = [entry["name"] for entry in (draft.case.profile or {}).get("pluginConfig", [])]
    plain = _BALANCED in configured or draft.p(0.3)
    _add_backing_classes(draft, _EXPLICIT, plain=plain)
    implicit = IMPLICIT + ("any" if plain else r.choice([GPU, "big", "any"]))
    names = r.choice([[_EXPLICIT]] * 5 + [[implicit]] * 2 + [[_EXPLICIT, implicit], [_EXPLICIT, _SECOND]])
    if _SECOND in names:
        _add_backing_classes(draft, _SECOND, plain=plain)
    if draft.p(0.12):
        names = [*names, r.choice([_PLUGIN_ONLY] * 4 + [IMPLICIT + "nosuch"])]
    _request(draft, names)
    _add_device_plugins(draft, [name for name in names if not name.startswith(IMPLICIT)])
    if draft.p(0.7):
        _score(draft, names, balanced=plain)
    if draft.free and draft.p(0.1):
        _add_leftover_claim(draft)


def _add_backing_classes(draft: Draft, resource: str, *, plain: bool) -> None:
    """Add the classes that name a resource. The newest one backs it; of equally new ones, the first by name."""
    r = draft.r
    for suffix in r.sample("abc", r.choice([1, 1, 1, 2, 3])):
        expressions = [] if plain else r.choice([[IS_GPU], [IS_GPU], [IS_GPU, IS_BIG], [r.choice(SELECTORS)]])
        if not plain and draft.uses("shares", 0.3):
            expressions = [r.choice(["", "!"]) + "device.allowMultipleAllocations"]
        if not plain and draft.uses("errors", 0.3):
            expressions = [f'device.attributes["{GPU}"].model != "l4"']
        backing = add_class(draft, f"{resource.split('/')[1]}-{suffix}", expressions)
        backing["spec"]["extendedResourceName"] = resource
        backing["metadata"]["creationTimestamp"] = f"2026-10-0{r.randint(1, 2)}T00:00:00Z"


def _request(draft: Draft, names: list[str]) -> None:
    r, spec = draft.r, draft.case.pod["spec"]
    added = []
    if draft.p(0.2):
        added.append({"name": "second", "image": "x"})
        spec["containers"].append(added[-1])
    for number in range(r.choice([0, 0, 0, 1, 2, 3])):
        added.append({"name": f"init-{number}", "image": "x"} | ({"restartPolicy": "Always"} if draft.p(0.35) else {}))
        spec.setdefault("initContainers", []).append(added[-1])
    for container in (draft.case.container(), *added):
        for name in names:
            if not added or draft.p(0.75):
                finishes = container["name"].startswith("init") and "restartPolicy" not in container
                amount = r.choice("1223" if finishes else "01111112")
                resources = container.setdefault("resources", {})
                for field in ("requests", "limits"):
                    resources.setdefault(field, {})[name] = amount


def _add_device_plugins(draft: Draft, names: list[str]) -> None:
    share = draft.r.choice([0, 0.3, 0.3, 0.6])
    for node in draft.case.nodes:
        for name in names:
            if draft.p(0.7 if name == _PLUGIN_ONLY else share):
                amount = draft.r.randint(0, 4)
                node["status"]["allocatable"][name] = node["status"]["capacity"][name] = str(amount)
                if draft.p(0.3):
                    draft.case.add_pod(node, {name: "1"}, priority=draft.case.pod["spec"].get("priority"))


def _score(draft: Draft, names: list[str], *, balanced: bool) -> None:
    r = draft.r
    scored = [*r.choice([[], ["cpu"], ["cpu", "memory"]]), *names]
    strategy: Object = {
        "type": r.choice(["LeastAllocated", "MostAllocated", "RequestedToCapacityRatio"]),
        "resources": [{"name": name, "weight": r.choice([1, 1, 3])} for name in scored],
    }
    if strategy["type"] == "RequestedToCapacityRatio":
        strategy["requestedToCapacityRatio"] = {"shape": _SHAPE}
    draft.case.plugin_args("NodeResourcesFit", {"scoringStrategy": strategy})
    if balanced:
        draft.case.plugin_args(_BALANCED, {"resources": [{"name": name, "weight": 1} for name in scored]})


def _add_leftover_claim(draft: Draft) -> None:
    """Add the claim that a failed binding cycle leaves behind, or one that only looks like it."""
    r = draft.r
    claim = add_allocated(draft, "target-extended-resources-x7k2p", r.choice(draft.free))
    claim["status"] = r.choice([{}, claim["status"], claim["status"] | {"reservedFor": [consumer("target")]}])
    claim["metadata"]["ownerReferences"] = owned_by("target", "uid-target" if draft.p(0.8) else "uid-earlier")
    if draft.p(0.9):
        claim["metadata"]["annotations"] = {"resource.kubernetes.io/extended-resource-claim": "true"}
