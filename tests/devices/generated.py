"""Generates small nodes with similar devices, and claims that need backtracking on them."""

import copy

from msgspec.structs import replace

from scheduler.api.devices import DeviceAttribute, ResourceSlice, Unread
from tests.fakes.devices import DRIVER, allocated, claim, exactly, first_available, model_is, resource_slice

NODES = "abc"
_FEATURES = ("admin", "all", "alternatives", "counters", "errors", "large", "lists", "refunds", "shares", "taints")


def generate(r, *, newer=False):
    """Return the objects of a cluster, and some lists of claims. With `newer`, they use what Kubernetes 1.38 adds."""
    features = {name for name in _FEATURES if r.random() < (0.5 if name == "counters" else 0.25)}

    def uses(name, probability):
        return name in features and r.random() < probability

    devices = [_device(r, uses, f"d{index}") for index in range(r.randint(3, 10))]
    counters = [{"name": name, "counters": _amounts(r, 2, 6, "xy")} for name in ("p", "q")]
    objects = [each for node in NODES for each in _node(r, node, copy.deepcopy(devices), counters)]
    claim_sets = [[_claim(r, uses, f"c{index}") for index in range(r.choice([1, 1, 2]))] for _ in range(3)]
    return [_with_newer_fields(r, each) for each in objects] if newer else objects, claim_sets


def _with_newer_fields(r, item):
    if not isinstance(item, ResourceSlice):
        return item
    devices = []
    for device in item.spec.devices:
        attributes = dict(device.attributes)
        if "numa" in attributes and not attributes["numa"].is_single:
            attributes["numa"] = DeviceAttribute(ints=tuple(r.sample(range(4), r.randint(1, 3))))
        if r.random() < 0.3:
            attributes["root"] = DeviceAttribute(ints=tuple(r.sample(range(3), 2)))
        capacity = {f"{DRIVER}/m": device.capacity["m"]} if r.random() < 0.2 else device.capacity
        own = {"cpu": Unread()} if r.random() < 0.03 else {}
        devices.append(replace(device, attributes=attributes, capacity=capacity, node_allocatable_resources=own))
    skipped = ("*",) if r.random() < 0.2 else ()
    return replace(item, spec=replace(item.spec, devices=tuple(devices), skip_node_operations=skipped))


def _amounts(r, low, high, names):
    return {name: {"value": str(r.randint(low, high))} for name in names}


def _device(r, uses, name):
    attributes = {
        "model": {"string": r.choice("aab")},
        "numa": {"int": r.randint(0, 2)},
        "root": {"int": r.randint(0, 1)},
    }
    device = {"name": name, "attributes": attributes, "capacity": _amounts(r, 2, 4, "m")}
    if uses("errors", 0.15):
        del attributes[r.choice(["model", "numa"])]
    if uses("lists", 0.3):
        attributes["numa"] = {"ints": [0, 1]}
    if uses("counters", 0.8):
        low = -2 if uses("refunds", 0.4) else 0
        sets = r.sample("pq", r.choice([1, 1, 2]))
        device["consumesCounters"] = [
            {"counterSet": s, "counters": _amounts(r, low, 3, r.choice(["x", "xy"]))} for s in sets
        ]
    if uses("shares", 0.5):
        device["allowMultipleAllocations"] = True
    if uses("taints", 0.3):
        device["taints"] = [{"key": "down", "effect": "NoSchedule"}]
    return device


def _node(r, node, devices, counters):
    """Return a node's slices and allocated claims. It may differ from the other nodes in one value."""
    if r.random() < 0.5:
        attributes = r.choice(devices)["attributes"]
        name, value = r.choice([("model", {"string": "b"}), ("root", {"int": 2})])
        attributes |= {name: value} if name in attributes else {}
    split = r.choice([len(devices), len(devices) // 2])
    objects = []
    for pool, own in ((node, devices[:split]), (f"{node}2", devices[split:])):
        objects += [
            resource_slice(pool, name=f"{pool}-counters", count=2, nodeName=node, sharedCounters=counters),
            resource_slice(pool, own, count=2, nodeName=node),
        ]
        for device in own:
            if r.random() < 0.12:
                share = r.random() < (0.8 if device.get("allowMultipleAllocations") else 0.2)
                fields = {"shareID": "s", "consumedCapacity": {"m": str(r.randint(1, 2))}} if share else {}
                objects.append(claim(f"{pool}-{device['name']}", status=allocated(pool, device["name"], **fields)))
    return objects


def _claim(r, uses, name):
    names = [f"r{index}" for index in range(r.randint(1, 4))]
    requests = [
        first_available(*(_spec(r, uses) for _ in range(r.randint(1, 3))), name=each)
        if uses("alternatives", 0.5)
        else exactly(each, adminAccess=uses("admin", 0.4), **_spec(r, uses))
        for each in names
    ]
    constraints = [
        {
            r.choice(["matchAttribute", "distinctAttribute"]): f"{DRIVER}/{r.choice(['numa', 'root'])}",
            "requests": [
                each + r.choice(["", "", "", "/s0"]) for each in r.sample(names, r.randint(0, min(2, len(names))))
            ],
        }
        for _ in range(r.choice([0, 1, 1, 2]))
    ]
    return claim(name, *requests, constraints=constraints)


def _spec(r, uses):
    spec = {"count": r.randint(29, 33) if uses("large", 0.1) else r.choice([1, 1, 1, 2, 2, 3])}
    if uses("all", 0.25):
        spec = {"allocationMode": "All"}
    if r.random() < 0.5:
        spec["selectors"] = model_is(r.choice("aab"))
    if uses("shares", 0.7):
        spec["capacity"] = {"requests": {"m": str(r.randint(1, 3))}}
    if uses("taints", 0.4):
        spec["tolerations"] = [{"operator": "Exists"}]
    return spec
