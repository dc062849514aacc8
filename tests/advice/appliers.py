"""Applies each kind of suggestion to a case as a user would, from its JSON and without Berth's code."""

from __future__ import annotations

import copy
from collections.abc import Callable

from tests.advice.case import Case, Json, Step
from tests.advice.pods import REQUIRED, ZONE, priority_class, storage_capacity, volume_claim
from tests.simulate.devices.gpus import manifest

Applier = Callable[[Case, Step], None]


def spec_of(case: Case, pod: str) -> Json:
    """Return the spec to edit for a pod: its own, or the template in a manifest that is applied over its workload."""
    workload = case.workload_of(pod)
    if workload is None:
        return case.get("Pod", pod)["spec"]
    if workload["metadata"].get("creationTimestamp"):
        workload = copy.deepcopy(workload) | {"metadata": {"name": workload["metadata"]["name"]}}
        case.applied.append(workload)
    return workload["spec"]["template"]["spec"]


def of_spec(edit: Callable[[Json, dict[str, str]], object]) -> Applier:
    """Return an applier that edits the pod's spec."""

    def apply(case: Case, step: Step) -> None:
        edit(spec_of(case, step.name), step.change)

    return apply


def _names(text: str) -> list[str]:
    return [key.rpartition("/")[2] for key in text.split(",") if key]


def _taints(text: str) -> list[Json]:
    found = []
    for one in text.split(","):
        pair, _, effect = one.rpartition(":")
        key, _, value = pair.partition("=")
        found.append({"key": key, "value": value, "effect": effect})
    return found


def _lower_requests(spec: Json, change: dict[str, str]) -> None:
    spec["containers"][0]["resources"].setdefault("requests", {}).update(change)


def _drop_selector(spec: Json, change: dict[str, str]) -> None:
    for key in change["nodeSelector"].split(","):
        del spec["nodeSelector"][key]


def _change_selector(spec: Json, change: dict[str, str]) -> None:
    del spec["nodeSelector"][change["key"]]
    spec["nodeSelector"][change["newKey"]] = change["value"]


def _expressions(spec: Json, change: dict[str, str]) -> list[Json]:
    return spec["affinity"]["nodeAffinity"][REQUIRED]["nodeSelectorTerms"][int(change["term"])]["matchExpressions"]


def _drop_expression(spec: Json, change: dict[str, str]) -> None:
    expressions = _expressions(spec, change)
    expressions[:] = [one for one in expressions if one["key"] != change["expression"]]
    if not expressions:
        del spec["affinity"]["nodeAffinity"]


def _change_expression(spec: Json, change: dict[str, str]) -> None:
    _expressions(spec, change)[int(change["index"])].update(key=change["newKey"], values=[change["value"]])


def _soften(field: str) -> Applier:
    def edit(spec: Json, change: dict[str, str]) -> None:
        terms = spec["affinity"][field]
        preferred = {"weight": 100, "podAffinityTerm": terms[REQUIRED].pop(int(change["term"]))}
        terms["preferredDuringSchedulingIgnoredDuringExecution"] = [preferred]

    return of_spec(edit)


def _rekey(spec: Json, change: dict[str, str]) -> None:
    spec["affinity"]["podAntiAffinity"][REQUIRED][int(change["term"])]["topologyKey"] = change["topologyKey"]


def _spread(field: str, convert: Callable[[str], object]) -> Applier:
    def edit(spec: Json, change: dict[str, str]) -> None:
        constraint = spec["topologySpreadConstraints"][int(change["constraint"])]
        constraint[field] = convert(change[field])
        if field == "whenUnsatisfiable":
            constraint.pop("minDomains", None)

    return of_spec(edit)


def _raise_priority(case: Case, step: Step) -> None:
    case.cluster.append(priority_class("raised", int(step.change["priority"])))
    spec = spec_of(case, step.name)
    spec["priorityClassName"] = "raised"
    spec.pop("preemptionPolicy", None)


def _add_nodes(case: Case, step: Step) -> None:
    change = step.change
    pairs = [f"allocatable.{name}={change[name]}" for name in ("cpu", "memory", "pods") if name in change]
    pairs += [change["labels"]] if "labels" in change else []
    pairs += [f"{ZONE}={change['zone']}"] if "zone" in change and "likeByZone" not in change else []
    case.flags += ["--add-nodes", ",".join([f"{change.get('count', 1)}={step.node or change['like']}", *pairs])]


def _remove_taint(case: Case, step: Step) -> None:
    keys = [one["key"] for one in _taints(step.change["taints"])]
    if node := case.find("Node", step.node):
        node["spec"]["taints"] = [one for one in node["spec"]["taints"] if one["key"] not in keys]
    else:
        case.flags += [f"--remove-taint={step.node}:{key}" for key in keys]


def _remove_pods(case: Case, step: Step) -> None:
    """Delete pods with the claims that they own, and scale workloads."""
    for name in _names(step.change.get("pods", "")):
        case.remove(case.get("Pod", name))
        for claim in case.all("ResourceClaim"):
            if any(owner["name"] == name for owner in claim["metadata"].get("ownerReferences", ())):
                case.remove(claim)
    case.flags += [f"--scale={text}" for text in step.change.get("scale", "").split(",") if text]


def _move_pods(case: Case, step: Step) -> None:
    for name, node in zip(_names(step.change["pods"]), step.change["to"].split(","), strict=True):
        case.get("Pod", name)["spec"]["nodeName"] = node


def _start_first(case: Case, step: Step) -> None:
    labels = dict(pair.split("=") for pair in step.change["labels"].split(","))
    spec = {"nodeName": step.node, "containers": [{"name": "c", "image": "app:1"}]}
    case.cluster.append(manifest("Pod", "first", spec, "v1", labels=labels))


def _set_strategy(case: Case, step: Step) -> None:
    kind, _, key = step.change["workload"].partition(" ")
    spec = case.get(kind, *_names(key))["spec"]
    field = "updateStrategy" if kind == "DaemonSet" else "strategy"
    if step.kind == "recreate":
        spec[field] = {"type": "Recreate"}
    else:
        limits = {name: int(step.change[name]) for name in ("maxSurge", "maxUnavailable") if name in step.change}
        spec.setdefault(field, {}).setdefault("rollingUpdate", {}).update(limits)


def _devices(case: Case, change: dict[str, str]) -> Json:
    if "template" in change:
        return case.get("ResourceClaimTemplate", change["template"])["spec"]["spec"]["devices"]
    return case.get("ResourceClaim", change["claim"])["spec"]["devices"]


def _of_request(edit: Callable[[Json, dict[str, str]], object]) -> Applier:
    def apply(case: Case, step: Step) -> None:
        (request,) = (one for one in _devices(case, step.change)["requests"] if one["name"] == step.change["request"])
        alternatives = {one["name"]: one for one in request.get("firstAvailable", ())}
        edit(request.get("exactly") or alternatives[step.change["alternative"]], step.change)

    return apply


def _drop_device_selector(request: Json, change: dict[str, str]) -> None:
    request["selectors"].remove({"cel": {"expression": change["selector"]}})


def _drop_constraint(case: Case, step: Step) -> None:
    _devices(case, step.change)["constraints"].remove(dict([step.change["constraint"].split(": ")]))


def _create_claim(case: Case, step: Step) -> None:
    for name in step.change["claims"].split(","):
        case.cluster.append(volume_claim(name, "1Gi"))
    if "bound" in step.change:
        _bind_claim(case, step)


def _bind_claim(case: Case, step: Step) -> None:
    for name in step.change["claims"].split(","):
        claim = case.get("PersistentVolumeClaim", name)
        spec = {
            "capacity": claim["spec"]["resources"]["requests"],
            "accessModes": claim["spec"]["accessModes"],
            "claimRef": {"namespace": "default", "name": name},
            "csi": {"driver": "csi.example.com", "volumeHandle": name},
        }
        case.cluster.append(manifest("PersistentVolume", name, spec, "v1") | {"status": {"phase": "Bound"}})
        claim["spec"]["volumeName"], claim["status"] = name, {"phase": "Bound"}
        claim["metadata"]["annotations"] = {"pv.kubernetes.io/bind-completed": "yes"}


def _shrink_claim(case: Case, step: Step) -> None:
    claim = case.get("PersistentVolumeClaim", step.change["claim"])
    claim["spec"]["resources"]["requests"]["storage"] = step.change["storage"]


def _free_storage(case: Case, step: Step) -> None:
    if old := case.find("CSIStorageCapacity", step.node):
        case.remove(old)
    case.cluster.append(storage_capacity(step.node, step.change["free"]))


APPLIERS: dict[str, Applier] = {
    "lowerRequests": of_spec(_lower_requests),
    "tolerate": of_spec(lambda spec, change: spec.setdefault("tolerations", []).extend(_taints(change["taints"]))),
    "removeGates": of_spec(lambda spec, _: spec.pop("schedulingGates")),
    "dropHostPort": of_spec(lambda spec, _: spec["containers"][0]["ports"][0].pop("hostPort")),
    "dropNodeSelector": of_spec(_drop_selector),
    "changeNodeSelector": of_spec(_change_selector),
    "dropNodeAffinity": of_spec(_drop_expression),
    "changeNodeAffinity": of_spec(_change_expression),
    "softenAffinity": _soften("podAffinity"),
    "softenAntiAffinity": _soften("podAntiAffinity"),
    "antiAffinityTopologyKey": of_spec(_rekey),
    "spread.maxSkew": _spread("maxSkew", int),
    "spread.minDomains": _spread("minDomains", int),
    "spread.nodeTaintsPolicy": _spread("nodeTaintsPolicy", str),
    "spread.whenUnsatisfiable": _spread("whenUnsatisfiable", str),
    "spread.matchLabelKeys": _spread("matchLabelKeys", lambda key: [key]),
    "raisePriority": _raise_priority,
    "preemptionPolicy": of_spec(lambda spec, change: spec.update(preemptionPolicy=change["preemptionPolicy"])),
    "addNode": _add_nodes,
    "uncordon": lambda case, step: case.flags.extend(["--uncordon", step.node]),
    "removeTaint": _remove_taint,
    "labelNode": lambda case, step: case.get("Node", step.node)["metadata"]["labels"].update(step.change),
    "removePods": _remove_pods,
    "releaseClaims": _remove_pods,
    "scaleDown": _remove_pods,
    "movePods": _move_pods,
    "startFirst": _start_first,
    "maxUnavailable": _set_strategy,
    "recreate": _set_strategy,
    "fewerDevices": _of_request(lambda request, change: request.update(count=int(change["count"]))),
    "tolerateDeviceTaint": _of_request(
        lambda request, change: request.setdefault("tolerations", []).extend(_taints(change["taint"]))
    ),
    "dropDeviceSelector": _of_request(_drop_device_selector),
    "dropDeviceConstraint": _drop_constraint,
    "deleteDeviceTaintRule": lambda case, step: case.remove(case.get("DeviceTaintRule", step.change["rule"])),
    "createClaim": _create_claim,
    "smallerClaim": _shrink_claim,
    "freeStorage": _free_storage,
}
