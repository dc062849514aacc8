"""Builds dumps of small clusters, and reads the end state from the JSON output."""

CREATED = "2026-01-01T00:00:00Z"
_VERSIONS = {"Job": "batch/v1"}


class EndState:
    def __init__(self, status, output):
        self.fails = bool(status)
        self.rows = {each["pod"].removeprefix("default/"): each for each in output["decisions"]}
        assert len(self.rows) == len(output["decisions"]), "a pod appears twice"
        self.fates = {
            name: row["node"] if row["status"] == "Scheduled" else row["status"] for name, row in self.rows.items()
        }
        self.available = {each["workload"].split("/")[1]: each["available"] for each in output["workloads"]}
        self.findings = output.get("findings", [])

    def messages(self, kind):
        return " | ".join(f"{each['subject']}: {each['message']}" for each in self.findings if each["kind"] == kind)


def stored(api_version, kind, name, spec=None, **fields):
    metadata = {"name": name, "uid": f"uid-{name}", "creationTimestamp": CREATED, **fields.pop("metadata", {})}
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata, **({"spec": spec} if spec else {}), **fields}


def node(name, cpu=4, **spec):
    status = {"allocatable": {"cpu": str(cpu), "pods": "110"}}
    return stored("v1", "Node", name, spec, status=status, metadata={"labels": {"kubernetes.io/hostname": name}})


def priority_class(name, value, **fields):
    return stored("scheduling.k8s.io/v1", "PriorityClass", name, value=value, **fields)


def budget(app, name="", **spec):
    return stored("policy/v1", "PodDisruptionBudget", name or app, {"selector": {"matchLabels": {"app": app}}, **spec})


def quota(**hard):
    return stored("v1", "ResourceQuota", "quota", {"hard": hard})


def pod_spec(cpu=1, image="app", **spec):
    return {"containers": [{"name": "main", "image": image, "resources": {"requests": {"cpu": str(cpu)}}}], **spec}


def running(name, on, ready=True, metadata=None, **spec):
    status = {"phase": "Running", "conditions": [{"type": "Ready", "status": str(ready)}]}
    return stored("v1", "Pod", name, pod_spec(**spec) | {"nodeName": on}, status=status, metadata=metadata or {})


def new_pod(name, metadata=None, **spec):
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, **(metadata or {})}, "spec": pod_spec(**spec)}


def manifest(kind, name, replicas=1, spec=None, **pod):
    labels = {"app": name}
    template = {"metadata": {"labels": labels}, "spec": pod_spec(**pod)}
    if kind == "Job":
        template["spec"]["restartPolicy"] = "Never"
    size = {"parallelism": replicas} if kind == "Job" else {"replicas": replicas, "selector": {"matchLabels": labels}}
    if kind == "DaemonSet":
        del size["replicas"]
    body = {**size, "template": template, **(spec or {})}
    return {"apiVersion": _VERSIONS.get(kind, "apps/v1"), "kind": kind, "metadata": {"name": name}, "spec": body}


def workload(kind, name, nodes, spec=None, unready=(), **pod):
    """Return a stored workload, and its pods NAME-0, NAME-1, ... on these nodes."""
    source = manifest(kind, name, len(nodes), spec, **pod)
    objects = [stored(source["apiVersion"], kind, name, source["spec"])]
    labels, owner = {"app": name}, {"apiVersion": source["apiVersion"], "kind": kind, "name": name, "controller": True}
    if kind == "Deployment":
        labels |= {"pod-template-hash": "old"}
        owner |= {"kind": "ReplicaSet", "name": f"{name}-old"}
    metadata = {"labels": labels, "ownerReferences": [owner]}
    return objects + [running(f"{name}-{i}", on, i not in unready, metadata, **pod) for i, on in enumerate(nodes)]
