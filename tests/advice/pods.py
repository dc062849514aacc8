"""Generates small clusters with pending pods, workloads, DaemonSets, rollouts and volumes."""

from __future__ import annotations

import copy
from typing import TYPE_CHECKING, Any

from tests.advice.case import Case, Json
from tests.simulate.devices.gpus import STORED, manifest

if TYPE_CHECKING:
    from random import Random

HOST, ZONE, BILLING = "kubernetes.io/hostname", "topology.kubernetes.io/zone", "karpenter.sh/capacity-type"
SELECTORS = [("disk", "ssd"), ("disk", "hdd"), ("team", "ml"), (BILLING, "ondemand"), (BILLING, "spot"), (ZONE, "z3")]
PRIORITIES = {"low": -5, "high": 100}
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
READY = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}


def pending_pods(rng: Random) -> Case:
    """Return a cluster in which bare pods and workloads compete for too little room."""
    case = cluster(rng)
    for index in range(rng.randint(1, 3)):
        add_pending(rng, case, f"app{index}", pod_spec(rng, f"app{index}"))
    _add_flag(rng, case)
    return case


def rollouts(rng: Random) -> Case:
    """Return a cluster with a running Deployment or DaemonSet, and a new revision of it."""
    case, spec = cluster(rng, load=rng.choice((0.1, 0.5))), plain_spec(rng.choice((500, 1000, 1500)))
    rng.choice((_host_port, _anti_affinity, _spread, lambda *_: None))(rng, spec, "web")
    kind = rng.choice(("Deployment", "Deployment", "DaemonSet"))
    nodes = [name for name in node_names(case) if kind == "DaemonSet" or rng.random() < 0.9] or node_names(case)
    if kind == "DaemonSet":
        spec["tolerations"] = [{"operator": "Exists"}]
    old = add_running(case, kind, "web", spec, nodes)
    new = workload(kind, "web", spec, len(nodes))
    new["spec"]["template"]["spec"]["containers"][0] = {**spec["containers"][0], "image": "app:2"}
    if rng.random() < 0.4:
        new["spec"]["template"]["spec"]["containers"][0]["resources"] = {"requests": {"cpu": "2"}}
    strategy = {"rollingUpdate": {"maxSurge": rng.choice((1, 2)), "maxUnavailable": 0}}
    for one in (old, new) if kind == "DaemonSet" or rng.random() < 0.5 else ():
        one["spec"]["updateStrategy" if kind == "DaemonSet" else "strategy"] = copy.deepcopy(strategy)
    case.applied.append(new)
    if rng.random() < 0.3:
        add_pending(rng, case, "app0", pod_spec(rng, "app0"))
    return case


def volumes(rng: Random) -> Case:
    """Return a cluster with a pod whose claim is missing, unbound, or larger than the free capacity."""
    case, spec = cluster(rng), plain_spec(rng.choice((500, 2000)))
    spec["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    mode = rng.choice(("Immediate", "WaitForFirstConsumer", "WaitForFirstConsumer"))
    default = {"storageclass.kubernetes.io/is-default-class": "true"}
    storage = manifest("StorageClass", "fast", {}, "storage.k8s.io/v1", annotations=default)
    case.cluster.append(_flat(storage, provisioner="csi.example.com", volumeBindingMode=mode))
    if rng.random() < 0.7:
        case.cluster.append(manifest("CSIDriver", "csi.example.com", {"storageCapacity": True}, "storage.k8s.io/v1"))
        for name in rng.sample(node_names(case), rng.randint(0, len(node_names(case)))):
            case.cluster.append(storage_capacity(name, f"{rng.choice((2, 5))}Gi"))
    if rng.random() < 0.8:
        claim = volume_claim("data", "10Gi", storageClassName="fast")
        claim["metadata"] |= STORED
        case.cluster.append(claim)
    add_pending(rng, case, "app0", spec)
    return case


def storage_capacity(node: str, size: str) -> Json:
    """Return the free capacity of the class "fast" on a node."""
    item = manifest("CSIStorageCapacity", node, {}, "storage.k8s.io/v1")
    return _flat(item, storageClassName="fast", capacity=size, nodeTopology={"matchLabels": {HOST: node}})


def volume_claim(name: str, size: str, **spec: Any) -> Json:
    """Return a PersistentVolumeClaim."""
    spec |= {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}}
    return manifest("PersistentVolumeClaim", name, spec, "v1")


def priority_class(name: str, value: int, **fields: Any) -> Json:
    """Return a PriorityClass."""
    return _flat(manifest("PriorityClass", name, {}, "scheduling.k8s.io/v1"), value=value, **fields)


def _flat(item: Json, **fields: Any) -> Json:
    return {key: value for key, value in item.items() if key != "spec"} | fields


def cluster(rng: Random, load: float = 0.7) -> Case:
    """Return a few nodes with DaemonSets. `load` is the chance of each further running pod or Deployment."""
    case = Case([priority_class(name, value) for name, value in PRIORITIES.items()])
    case.cluster += [_node(rng, f"n{index}") for index in range(rng.randint(1, 4))]
    for node in node_names(case):
        for index in range(4):
            if rng.random() > load:
                break
            name, spec = f"run-{node}-{index}", _running_spec(rng)
            labels = {"app": rng.choice(("db", "cache"))}
            case.cluster.append(running_pod(name, spec, node, labels=labels))
    if rng.random() < load:
        nodes = rng.choices(node_names(case), k=rng.randint(1, 3))
        add_running(case, "Deployment", "shop", _running_spec(rng), nodes)
    for index in range(rng.choice((0, 1, 1, 2))):
        spec = plain_spec(rng.choice((100, 500, 1000)))
        for feature in (_host_port, _selector, _priority, _toleration):
            if rng.random() < 0.35:
                feature(rng, spec, "")
        case.cluster.append(workload("DaemonSet", f"agent{index}", spec))
    return case


def node_names(case: Case) -> list[str]:
    """Return the names of the input's nodes."""
    return [one["metadata"]["name"] for one in case.all("Node")]


def _node(rng: Random, name: str) -> Json:
    labels = {HOST: name, ZONE: rng.choice(("z1", "z2")), BILLING: rng.choice(("on-demand", "spot"))}
    labels |= {"disk": rng.choice(("ssd", "hdd"))} if rng.random() < 0.5 else {}
    cordon = {"unschedulable": True, "taints": [{"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}]}
    tainted = {"taints": [{"key": "dedicated", "value": "ml", "effect": "NoSchedule"}]}
    unready = {"taints": [{"key": "node.kubernetes.io/not-ready", "effect": "NoSchedule"}]}
    (spec,) = rng.choices(({}, cordon, tainted, unready), (12, 2, 3, 1))
    allocatable = {"cpu": str(rng.choice((2, 4))), "memory": "8Gi", "pods": "20"}
    return manifest("Node", name, spec, "v1", labels=labels) | {"status": {"allocatable": allocatable}}


def plain_spec(milli_cpu: int) -> Json:
    """Return the spec of a pod that only requests CPU."""
    return {"containers": [{"name": "c", "image": "app:1", "resources": {"requests": {"cpu": f"{milli_cpu}m"}}}]}


def _running_spec(rng: Random) -> Json:
    spec = plain_spec(rng.choice((250, 500, 1000, 1500)))
    if rng.random() < 0.15:
        _host_port(rng, spec, "")
    if rng.random() < 0.3:
        _priority(rng, spec, "")
    return spec


def pod_spec(rng: Random, app: str) -> Json:
    """Return the spec of a pod with up to two constraints."""
    spec = plain_spec(rng.choice((500, 1000, 1500, 2000, 3000, 5000)))
    features = (_selector, _node_affinity, _host_port, _anti_affinity, _affinity, _spread, _priority, _toleration)
    for feature in rng.sample((*features, _gate, _memory, _never_preempts), rng.choice((0, 1, 1, 2))):
        feature(rng, spec, app)
    return spec


def add_pending(rng: Random, case: Case, name: str, spec: Json) -> None:
    """Add one or two bare pods, a new workload, or a running Deployment that lacks a replica."""
    kind = rng.choice(("Pod", "Pod", "Pods", "Deployment", "Deployment", "StatefulSet", "Job", "running"))
    if kind == "running" and not spec.keys() & {"resourceClaims", "schedulingGates"}:
        add_running(case, "Deployment", name, spec, [rng.choice(node_names(case)), ""])
    elif kind in ("Deployment", "StatefulSet", "Job"):
        case.applied.append(workload(kind, name, spec, rng.randint(1, 4)))
    else:
        for suffix in "ab" if kind == "Pods" else "a":
            case.applied.append(manifest("Pod", name + suffix, copy.deepcopy(spec), "v1", labels={"app": name}))


def workload(kind: str, name: str, spec: Json, replicas: int = 1) -> Json:
    """Return the manifest of a workload."""
    template = {"metadata": {"labels": {"app": name}}, "spec": copy.deepcopy(spec)}
    if kind == "Job":
        template["spec"]["restartPolicy"] = "Never"
        return manifest(kind, name, {"parallelism": replicas, "template": template}, "batch/v1")
    size = {} if kind == "DaemonSet" else {"replicas": replicas}
    return manifest(kind, name, {"selector": {"matchLabels": {"app": name}}, "template": template, **size}, "apps/v1")


def add_running(case: Case, kind: str, name: str, spec: Json, nodes: list[str]) -> Json:
    """Add a stored workload with a pod on each node, or a pending one for "". Return the workload."""
    owner = stored = workload(kind, name, spec, len(nodes))
    stored["metadata"] |= {"uid": f"uid-{name}", **STORED}
    labels = {"app": name, "controller-revision-hash": "r1"}
    case.cluster.append(stored)
    if kind == "Deployment":
        labels = {"app": name, "pod-template-hash": "r1"}
        owner = workload("ReplicaSet", f"{name}-r1", spec, len(nodes))
        owner["metadata"] |= {"uid": f"uid-{name}-r1", "ownerReferences": _owned_by(stored), **STORED}
        owner["spec"]["selector"]["matchLabels"] = owner["spec"]["template"]["metadata"]["labels"] = labels
        case.cluster.append(owner)
    for index, node in enumerate(nodes):
        case.cluster.append(
            running_pod(f"{name}-r1-{index}", spec, node, labels=labels, ownerReferences=_owned_by(owner))
        )
    return stored


def running_pod(name: str, spec: Json, node: str, **metadata: Any) -> Json:
    """Return a stored pod, which is pending if `node` is ""."""
    spec = copy.deepcopy(spec) | {"nodeName": node, "priority": PRIORITIES.get(spec.get("priorityClassName"), 0)}
    status = copy.deepcopy(READY) if node else {"phase": "Pending"}
    return manifest("Pod", name, spec, "v1", uid=f"uid-{name}", **STORED, **metadata) | {"status": status}


def _owned_by(owner: Json) -> list[Json]:
    name, uid = owner["metadata"]["name"], owner["metadata"]["uid"]
    return [{"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": name, "uid": uid, "controller": True}]


def _add_flag(rng: Random, case: Case) -> None:
    node = rng.choice(node_names(case))
    if rng.random() < 0.2:
        case.flags += rng.choice((["--add-nodes", f"1={node}"], ["--cordon", node], ["--drain", node]))


def _selector(rng: Random, spec: Json, _app: str) -> None:
    spec["nodeSelector"] = dict(rng.sample(SELECTORS, rng.choice((1, 1, 2))))


def _node_affinity(rng: Random, spec: Json, _app: str) -> None:
    expressions = [{"key": key, "operator": "In", "values": [value]} for key, value in rng.sample(SELECTORS, 2)]
    terms = [{"matchExpressions": expressions[: rng.randint(1, 2)]}]
    spec.setdefault("affinity", {})["nodeAffinity"] = {REQUIRED: {"nodeSelectorTerms": terms}}


def _host_port(_rng: Random, spec: Json, _app: str) -> None:
    spec["containers"][0]["ports"] = [{"containerPort": 80, "hostPort": 80}]


def _term(rng: Random, app: str) -> Json:
    return {"labelSelector": {"matchLabels": {"app": app}}, "topologyKey": rng.choice((HOST, HOST, ZONE))}


def _anti_affinity(rng: Random, spec: Json, app: str) -> None:
    spec.setdefault("affinity", {})["podAntiAffinity"] = {REQUIRED: [_term(rng, rng.choice((app, app, "db")))]}


def _affinity(rng: Random, spec: Json, _app: str) -> None:
    spec.setdefault("affinity", {})["podAffinity"] = {REQUIRED: [_term(rng, rng.choice(("db", "queue")))]}


def _spread(rng: Random, spec: Json, app: str) -> None:
    constraint = _term(rng, app) | {"maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}
    spec["topologySpreadConstraints"] = [constraint | ({"minDomains": 4} if rng.random() < 0.3 else {})]


def _priority(rng: Random, spec: Json, _app: str) -> None:
    spec["priorityClassName"] = rng.choice(list(PRIORITIES))


def _never_preempts(_rng: Random, spec: Json, _app: str) -> None:
    spec |= {"priorityClassName": "high", "preemptionPolicy": "Never"}


def _toleration(_rng: Random, spec: Json, _app: str) -> None:
    spec["tolerations"] = [{"key": "dedicated", "operator": "Exists"}]


def _gate(_rng: Random, spec: Json, _app: str) -> None:
    spec["schedulingGates"] = [{"name": "example.com/wait"}]


def _memory(rng: Random, spec: Json, _app: str) -> None:
    spec["containers"][0]["resources"]["limits"] = {"memory": rng.choice(("5Gi", "12Gi"))}
