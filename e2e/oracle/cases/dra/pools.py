"""Generates resource pools: their slices, generations, node selection and shared counters."""

from __future__ import annotations

import copy
from typing import TYPE_CHECKING

from e2e.oracle.cases.case import ZONE
from e2e.oracle.cases.dra.devices import device, taint
from e2e.oracle.cases.dra.draft import GPU, NIC, Published, only_node

if TYPE_CHECKING:
    from e2e.oracle.cases.case import Object
    from e2e.oracle.cases.dra.draft import Draft

_REQUIREMENTS = (
    {"key": ZONE, "operator": "In", "values": ["zone-a"]},
    {"key": ZONE, "operator": "In", "values": ["zone-a", "zone-b"]},
    {"key": ZONE, "operator": "In", "values": ["zone-b", "zone-a"]},
    {"key": "disktype", "operator": "NotIn", "values": ["hdd"]},
    {"key": "rack", "operator": "Exists"},
    {"key": "gen", "operator": "Gt", "values": ["2"]},
)


def add_pools(draft: Draft) -> None:
    """Add pools on most nodes, and some that span nodes. They are small, because the search is exponential."""
    for node in map(draft.case.name, draft.case.nodes):
        if draft.p(0.8):
            _local(draft, GPU, node, draft.r.choice([[1], [2], [3], [4], [1, 2], [2, 2], [3, 2]]))
        if draft.uses("nics", 0.7):
            _local(draft, NIC, node, [draft.r.randint(1, 2)])
    if draft.uses("network"):
        for make in draft.r.sample([_remote, _remote, _per_device, _split], draft.r.choice([1, 1, 2])):
            # Pools are tried in name order, so some sort before the nodes' own pools and some after.
            make(draft, f"{draft.r.choice(['fabric', 'rack/shelf'])}-{len(draft.case.objs)}")


def add_taint_rules(draft: Draft) -> None:
    """Add DeviceTaintRules that select devices by any subset of driver, pool and name."""
    for number in range(draft.r.choice([0, 1, 2, 3]) if draft.free else 0):
        target = draft.r.choice(draft.free)
        fields = (("driver", target.driver, 0.5), ("pool", target.pool, 0.6), ("device", target.device["name"], 0.6))
        spec = {"taint": taint(draft)}
        if draft.p(0.9):
            spec["deviceSelector"] = {key: value for key, value, probability in fields if draft.p(probability)}
        draft.add("DeviceTaintRule", f"rule-{number}", spec)


def node_selector(draft: Draft) -> Object:
    """Return a node selector with one term, as slices require."""
    if draft.p(0.1):
        return only_node(_any_node(draft))
    term = {"matchExpressions": draft.r.sample(_REQUIREMENTS, draft.r.choice([1, 1, 2]))}
    if draft.p(0.15):
        term["matchFields"] = [{"key": "metadata.name", "operator": "NotIn", "values": [_any_node(draft)]}]
    return {"nodeSelectorTerms": [term]}


def publish(draft: Draft, driver: str, pool: str, parts: list[Object], generation: int = 1) -> list[Object]:
    """Add a complete pool with one slice for each part of a spec, and return the slices."""
    slices = []
    # Slices are tried in name order, which must not be the order of their arrival.
    for number, part in zip(draft.r.sample(range(8, 14), len(parts)), parts, strict=True):
        header = {"name": pool, "generation": generation, "resourceSliceCount": len(parts)}
        name = f"{pool.replace('/', '-')}-{driver}-{generation}-{number}"
        slices.append(draft.add("ResourceSlice", name, {"driver": driver, "pool": header, **part}))
        for one in part.get("devices", []):
            draft.free.append(Published(driver, pool, one, part.get("nodeName") or one.get("nodeName", "")))
    return slices


def _any_node(draft: Draft) -> str:
    return draft.case.name(draft.r.choice(draft.case.nodes))


def _local(draft: Draft, driver: str, node: str, sizes: list[int]) -> None:
    scope = {"nodeName": node}
    parts = [
        {**scope, "devices": [device(draft, driver, f"dev-{part}-{i}") for i in draft.r.sample(range(size), size)]}
        for part, size in enumerate(sizes)
    ]
    if draft.uses("counters", 0.7):
        _partition(draft, parts, scope)
    broken = draft.uses("broken pools", 0.4)
    if broken and draft.p(0.35):
        _invalidate(draft, parts, scope)
        broken = False
    slices = publish(draft, driver, node, parts, draft.r.choice([1, 2, 7]))
    if broken:
        _interrupt(draft, slices)


def _remote(draft: Draft, pool: str) -> None:
    driver = draft.r.choice([GPU, GPU, NIC])
    scope = {"allNodes": True} if draft.p(0.35) else {"nodeSelector": node_selector(draft)}
    parts = [{**scope, "devices": _remote_devices(draft, driver, "far", 2)}]
    if draft.uses("counters", 0.5):
        _partition(draft, parts, scope)
    slices = publish(draft, driver, pool, parts, 2)
    if draft.uses("broken pools", 0.2):
        _interrupt(draft, slices)


def _per_device(draft: Draft, pool: str) -> None:
    devices = _remote_devices(draft, GPU, "own", 4)
    for one in devices:
        selector = {"nodeSelector": node_selector(draft)}
        one.update(draft.r.choice([{"nodeName": _any_node(draft)}, {"allNodes": True}, selector, selector]))
    scope = {"perDeviceNodeSelection": True}
    parts = [{**scope, "devices": devices}]
    if draft.uses("counters", 0.8):
        _partition(draft, parts, draft.r.choice([scope, {"allNodes": True}]))
    publish(draft, GPU, pool, parts)


def _split(draft: Draft, pool: str) -> None:
    """Add a pool whose slices are on different nodes."""
    nodes = [draft.case.name(node) for node in draft.r.sample(draft.case.nodes, draft.r.randint(2, 3))]
    parts = [{"nodeName": node, "devices": _remote_devices(draft, GPU, node, 2)} for node in nodes]
    if draft.uses("counters", 0.8):
        _partition(draft, parts, draft.r.choice([{"nodeName": nodes[0]}, {"allNodes": True}]))
        if draft.uses("broken pools", 0.3):
            _invalidate(draft, parts, {"nodeName": nodes[1]})
        publish(draft, GPU, pool, parts)
        return
    slices = publish(draft, GPU, pool, parts)
    # Not with counters: kube-scheduler keeps those of the generation that it happens to see first.
    if draft.uses("broken pools", 0.7):
        slices[0]["spec"]["pool"].update(generation=2, resourceSliceCount=draft.r.choice([1, len(parts)]))


def _remote_devices(draft: Draft, driver: str, prefix: str, most: int) -> list[Object]:
    return [device(draft, driver, f"{prefix}-{i}", remote=True) for i in range(draft.r.randint(1, most))]


def _partition(draft: Draft, parts: list[Object], scope: Object) -> None:
    """Make most devices consume counters, and append the part that defines those."""
    r = draft.r
    names = ["chip-0", "chip-1"][: r.choice([1, 1, 2])]
    for one in (one for part in parts for one in part["devices"] if draft.p(0.85)):
        one["consumesCounters"] = [
            {
                "counterSet": name,
                "counters": _counters(draft, ["10Gi", "20Gi", "20Gi", "40Gi"], ["1", "2", "500m"], 0.6),
            }
            for name in r.sample(names, r.randint(1, len(names)))
        ]
    sets = [
        {"name": name, "counters": _counters(draft, ["40Gi", "60Gi", "80Gi"], ["2", "3", "7"], 1)} for name in names
    ]
    groups = [sets] if draft.p(0.7) else [[one] for one in sets]
    parts += [{**scope, "sharedCounters": group} for group in groups]


def _counters(draft: Draft, memory: list[str], engines: list[str], both: float) -> Object:
    found = {"memory": {"value": draft.r.choice(memory)}}
    return found | {"engines": {"value": draft.r.choice(engines)}} if draft.p(both) else found


def _invalidate(draft: Draft, parts: list[Object], scope: Object) -> None:
    """Make a pool invalid in a way that the API server, which sees one slice at a time, accepts."""
    first, last = parts[0]["devices"][0], parts[-1]
    how = draft.r.choice(["device twice", "unknown set", "unknown counter", "set twice"])
    if how == "set twice" and "sharedCounters" in last:
        parts.append(copy.deepcopy(last))
    elif how.startswith("unknown"):
        name = "nosuch" if how == "unknown set" else "chip-0"
        first["consumesCounters"] = [{"counterSet": name, "counters": {"nosuch": {"value": "1"}}}]
    else:
        # An exact copy, because scoring caches selector results by device name.
        parts.append({**scope, "devices": [copy.deepcopy(first)]})


def _interrupt(draft: Draft, slices: list[Object]) -> None:
    """Leave a pool as it is while its driver updates it."""
    how = draft.r.choice(["old remains", "old remains", "new begun", "slice missing", "slice too many"])
    if how.startswith("slice"):
        count = len(slices) + (-1 if how == "slice too many" and len(slices) > 1 else 1)
        for one in slices:
            one["spec"]["pool"]["resourceSliceCount"] = count
        return
    spec = copy.deepcopy(slices[0]["spec"])
    spec["pool"]["generation"] += -1 if how == "old remains" else 1
    spec["pool"]["resourceSliceCount"] = draft.r.choice([1, 2])
    for one in spec["devices"][1:]:
        one["name"] += "-other"
    draft.add("ResourceSlice", f"{slices[0]['metadata']['name']}-other", spec)
