"""Generates small clusters whose pending pods, running pods and DaemonSets compete for devices."""

from __future__ import annotations

from typing import TYPE_CHECKING

from tests.advice.pods import add_pending, cluster, node_names, plain_spec, workload
from tests.simulate.devices.gpus import DRIVER, device_class, manifest, running, selector, template

if TYPE_CHECKING:
    from random import Random

    from tests.advice.case import Case, Json


def device_pods(rng: Random) -> Case:
    """Return a cluster with devices, and pods whose claims have counts, selectors, alternatives and constraints."""
    case = cluster(rng, load=0.3)
    add_devices(rng, case)
    for index in range(rng.randint(1, 2)):
        name, spec = f"app{index}", _claim_spec(rng)
        is_shared = rng.random() < 0.25
        if is_shared:
            case.applied.append(manifest("ResourceClaim", f"for-{name}", spec))
        else:
            case.applied.append(manifest("ResourceClaimTemplate", f"for-{name}", {"spec": spec}))
        entry = {"name": "gpu", "resourceClaimName" if is_shared else "resourceClaimTemplateName": f"for-{name}"}
        add_pending(rng, case, name, plain_spec(rng.choice((100, 100, 1500))) | {"resourceClaims": [entry]})
    return case


def add_devices(rng: Random, case: Case) -> None:
    """Give the nodes devices of the class "gpu", some of them tainted or in use. The template "one" claims one."""
    case.cluster += [device_class(), template()]
    for node in node_names(case):
        model = rng.choice(("a100", "l4"))
        devices = [_device(rng, f"gpu-{index}", model) for index in range(rng.choice((1, 2, 4, 4, 6)))]
        pool = {"name": node, "generation": 1, "resourceSliceCount": 1}
        spec = {"driver": DRIVER, "nodeName": node, "pool": pool, "devices": devices}
        case.cluster.append(manifest("ResourceSlice", node, spec))
        _add_holders(rng, case, node, [one["name"] for one in devices])
    if rng.random() < 0.2:
        taint = {"key": "example.com/drain", "effect": "NoSchedule"}
        spec = {"deviceSelector": {"pool": rng.choice(node_names(case))}, "taint": taint}
        case.cluster.append(manifest("DeviceTaintRule", "drain", spec))
    if rng.random() < 0.35:
        spec = plain_spec(100) | {"resourceClaims": [{"name": "gpu", "resourceClaimTemplateName": "one"}]}
        case.cluster.append(workload("DaemonSet", "monitor", spec | rng.choice(({}, {"priorityClassName": "high"}))))


def _device(rng: Random, name: str, model: str) -> Json:
    taints = [{"key": "example.com/hot", "effect": "NoSchedule"}] if rng.random() < 0.12 else []
    attributes = {"model": {"string": model}, "numa": {"int": rng.randint(0, 1)}}
    return {"name": name, "attributes": attributes, "taints": taints}


def _add_holders(rng: Random, case: Case, node: str, free: list[str]) -> None:
    while free and rng.random() < 0.6:
        size = rng.choice((1, 1, 2, 4))
        taken, free = free[:size], free[size:]
        pod, claim = running(f"hold-{node}-{taken[0]}", node, cpu=0)
        (result,) = (allocation := claim["status"]["allocation"]["devices"])["results"]
        allocation["results"] = [result | {"device": name} for name in taken]
        claim["spec"]["devices"]["requests"][0]["exactly"]["count"] = len(taken)
        case.cluster += [pod, claim]


def _claim_spec(rng: Random) -> Json:
    def exact() -> Json:
        request: Json = {"deviceClassName": "gpu", "count": rng.choice((1, 2, 2, 3, 4))}
        if rng.random() < 0.35:
            model = rng.choice(("a100", "l4", "A100"))
            request["selectors"] = selector(f'device.attributes["{DRIVER}"].model == "{model}"')
        return request

    requests: list[Json] = [{"name": name, "exactly": exact()} for name in rng.choice(("a", "a", "ab"))]
    if rng.random() < 0.15:
        requests[0] = {"name": "a", "firstAvailable": [{"name": name, **exact()} for name in "xy"]}
    constraints = [{"matchAttribute": f"{DRIVER}/numa"}] if rng.random() < 0.45 else []
    return {"devices": {"requests": requests, "constraints": constraints}}
