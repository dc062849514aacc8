"""Applies sets of workloads to a real control plane and collects what its controllers create."""

from __future__ import annotations

import datetime
from collections import Counter
from functools import partial
from http import HTTPStatus
from typing import TYPE_CHECKING

from e2e.controlplane import Options, wait_until
from e2e.controlplane.api import ApiError
from e2e.workloads.generate import DEFAULT_CLASS, WORKLOAD_VERSIONS, manifest

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from e2e.controlplane import ControlPlane
    from e2e.controlplane.api import ApiClient, Object, Objects
    from e2e.workloads.generate import WorkloadSet

OPTIONS = Options(
    kube_controller_manager=True, controller_manager_arguments=("--kube-api-qps=1000", "--kube-api-burst=1000")
)
_CLAIMS = ("PersistentVolumeClaim", "ResourceClaim")
_TIMEOUT = 180
_STALE_QUOTA = "status unknown for quota"
_REJECTED = ("is forbidden", "is invalid")


def created_objects(cluster: ControlPlane, shared: Objects, sets: Sequence[WorkloadSet]) -> dict[str, Objects]:
    """Apply everything, wait for the controllers, and return pods, claims and workloads by namespace."""
    api = cluster.api
    for item in shared:
        api.create(item)
    for each in sets:
        cluster.create_namespace(each.namespace)
        for policy in each.policies:
            api.create(policy)
        if each.terminating:
            path = f"/api/v1/namespaces/{each.namespace}"
            api.patch(path, {"metadata": {"finalizers": ["example.com/keep"]}})
            api.delete(path)
    wait_until("admission to see the classes", partial(_sees_classes, api, shared), timeout=_TIMEOUT)
    wait_until(
        "the status of every quota",
        lambda: all(quota["status"].get("used") for quota in _list(api, "ResourceQuota")),
        timeout=_TIMEOUT,
    )
    for each in sets:
        for item in each.objects:
            wait_until("admission to see the quota", partial(_submit, api, item), timeout=_TIMEOUT)
    namespaces = {each.namespace for each in sets}
    try:
        wait_until("the controllers", lambda: not [*_unfinished(api, namespaces)], timeout=_TIMEOUT, interval=0.5)
    except TimeoutError as exc:
        exc.add_note(", ".join(_unfinished(api, namespaces)))
        raise
    found: dict[str, Objects] = {namespace: [] for namespace in namespaces}
    for item in _list(api, "Pod", *_CLAIMS, "ReplicaSet", "StatefulSet", "ReplicationController"):
        found.get(item["metadata"]["namespace"], []).append(item)
    return found


def _list(api: ApiClient, *kinds: str) -> Objects:
    found: Objects = []
    for kind in kinds:
        header = manifest(kind, "")
        found += [header | item for item in api.list(api.collection(header).replace("/namespaces/default", ""))]
    return found


def _sees_classes(api: ApiClient, shared: Objects) -> bool:
    """Return whether dry runs get the last PriorityClass and the default StorageClass from admission's caches."""
    pod = manifest("Pod", "probe", spec={"priorityClassName": "high", "containers": [{"name": "c", "image": "i"}]})
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1"}}}
    try:
        _, claim = (
            api.request("POST", api.collection(item), item, parameters={"dryRun": "All"})
            for item in (pod, manifest("PersistentVolumeClaim", "probe", spec=spec))
        )
    except ApiError as exc:
        if exc.code != HTTPStatus.FORBIDDEN:
            raise
        return False
    has_default = any(item["metadata"].get("annotations", {}).get(DEFAULT_CLASS) == "true" for item in shared)
    return has_default == ("storageClassName" in claim["spec"])


def _is_rejection(message: str) -> bool:
    return any(words in message for words in _REJECTED) and _STALE_QUOTA not in message


def _submit(api: ApiClient, item: Object) -> bool:
    """Create an object, and return whether the response is final. A CronJob is made to have missed one run."""
    try:
        api.create(item)
    except ApiError as exc:
        if _STALE_QUOTA in str(exc) or exc.code == HTTPStatus.CONFLICT:
            return False
        if item["kind"] in WORKLOAD_VERSIONS or not _is_rejection(str(exc)):
            raise
    if item["kind"] == "CronJob":
        last_year = datetime.datetime.now(datetime.UTC).year - 1
        api.patch(f"{api.path(item)}/status", {"status": {"lastScheduleTime": f"{last_year}-06-01T00:00:00Z"}})
    return True


def _rejected(api: ApiClient) -> set[str]:
    """Return the UIDs of objects with two rejections. After only one, another request of its batch may be in flight."""
    counts: Counter[str] = Counter()
    for event in api.list("/api/v1/events", fieldSelector="type=Warning"):
        if _is_rejection(event["message"]):
            counts[event["involvedObject"].get("uid")] += event.get("count", 1)
    return {uid for uid, count in counts.items() if count > 1}


def _unfinished(api: ApiClient, namespaces: set[str]) -> Iterator[str]:
    """Yield the objects that have neither all their dependents nor a rejection, and start StatefulSet pods."""
    rejected = _rejected(api)
    listed = _list(api, *WORKLOAD_VERSIONS, "Pod", *_CLAIMS)
    items = [item for item in listed if item["metadata"]["namespace"] in namespaces]
    owned = Counter(owner["uid"] for item in items for owner in item["metadata"].get("ownerReferences", ()))
    for item in items:
        meta = item["metadata"]
        if "statefulset.kubernetes.io/pod-name" in meta.get("labels", {}) and item["status"]["phase"] == "Pending":
            ready = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
            api.patch(f"{api.path(item)}/status", {"status": ready})
        if meta["uid"] not in rejected and owned[meta["uid"]] != _dependents(item):
            yield f"{item['kind']} {meta['namespace']}/{meta['name']}"


def _dependents(item: Object) -> int | None:
    """Return how many objects an object will own, or None if its controller has not seen it yet."""
    kind, spec, status = item["kind"], item["spec"], item.get("status", {})
    if item["apiVersion"] == "apps/v1" and not status.get("observedGeneration"):
        return None
    if spec.get("paused") or spec.get("suspend"):
        return 0
    if kind in ("Deployment", "CronJob"):
        return 1
    if kind == "Job":
        return int(min(spec["parallelism"], spec.get("completions", spec["parallelism"])))
    if kind == "Pod":
        return sum("ephemeral" in volume for volume in spec.get("volumes", ())) + len(spec.get("resourceClaims", ()))
    return int(status.get("desiredNumberScheduled", spec.get("replicas", 0)))
