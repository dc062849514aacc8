"""Compares real and simulated pods and claims, after normalising what is random or has no effect."""

from __future__ import annotations

import copy
import difflib
import json
from typing import TYPE_CHECKING, Any

import msgspec

from e2e.workloads.generate import manifest
from scheduler.api.decode import decode_object
from scheduler.api.objects import (
    PersistentVolumeClaim,
    Pod,
    ReplicaSet,
    ReplicationController,
    ResourceClaim,
    StatefulSet,
)
from scheduler.api.quantity import milli_value
from scheduler.cli.simulate.inputs import base_world
from scheduler.simulate.inputs.manifests import Manifests, add_document

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping, Sequence

    from e2e.controlplane.api import Object, Objects
    from e2e.workloads.generate import WorkloadSet

_RANDOM_LABELS = ("pod-template-hash", "controller-revision-hash", "batch.kubernetes.io/controller-uid")
_QUANTITIES = ("requests", "limits", "overhead")
_TOKEN_VOLUME = "kube-api-access-"


def difference(shared: Objects, case: WorkloadSet, real: Objects) -> str:
    """Simulate a set and return a diff against the real objects, or "" if they are equal."""
    manifests = Manifests()
    metadata = {"deletionTimestamp": "2026-01-01T00:00:00Z"} if case.terminating else {}
    for item in (*shared, manifest("Namespace", case.namespace, metadata=metadata), *case.policies, *case.objects):
        add_document(manifests, case.namespace, copy.deepcopy(item))
    world, _ = base_world(manifests)
    names = {item["metadata"].get("name") for item in case.objects}
    theirs, ours = _lines([*map(decode_object, real)], names), _lines(world.objects(), names)
    return "\n".join(difflib.unified_diff(theirs, ours, f"{case.namespace} real", "simulated", n=0, lineterm=""))


def _lines(objects: Sequence[Any], given_names: set[str]) -> list[str]:
    """Return one line per field. A pod's lines include its generated claims and its owner's selector."""
    selectors = {
        (type(item).__name__, item.metadata.name): item.spec.selector
        for item in objects
        if isinstance(item, ReplicaSet | StatefulSet | ReplicationController)
    }
    claims = {item.metadata.name: item for item in objects if isinstance(item, PersistentVolumeClaim)}
    records = []
    for pod in (item for item in objects if isinstance(item, Pod)):
        meta = pod.metadata
        own = [claims.pop(f"{meta.name}-{volume.name}", None) for volume in pod.spec.volumes if volume.ephemeral]
        fields = _pod_fields(pod) | {
            "selectors": [selectors.get((owner.kind, owner.name)) for owner in meta.owner_references],
            "claims": [_claim_fields(claim) for claim in own if claim],
            "deviceClaims": _device_claims(pod, objects),
        }
        aliases = _aliases(pod, given_names)
        records.append([*_flatten(f"Pod {meta.labels['app']}", msgspec.to_builtins(fields), aliases)])
    for name, claim in claims.items():
        records.append([*_flatten(f"Claim {name}", msgspec.to_builtins(_claim_fields(claim)), {})])
    return [line for record in sorted(records) for line in record]


def _aliases(pod: Pod, given_names: set[str]) -> dict[str, str]:
    """Return placeholders for the pod's generated names, hashes and UIDs, so that references are still compared."""
    meta = pod.metadata
    aliases = {meta.uid: "<pod uid>"} | {meta.labels[key]: f"<{key}>" for key in _RANDOM_LABELS if key in meta.labels}
    aliases |= {owner.name: "<owner>" for owner in meta.owner_references if owner.name not in given_names}
    if meta.name not in given_names and all(owner.kind != "StatefulSet" for owner in meta.owner_references):
        aliases[meta.name] = "<pod>"
    return aliases


def _pod_fields(pod: Pod) -> Object:
    spec = msgspec.to_builtins(pod.spec)
    spec["priority"] = spec["priority"] or 0
    spec["preemptionPolicy"] = spec["preemptionPolicy"] or "PreemptLowerPriority"
    volumes = [volume for volume in spec["volumes"] if not volume["name"].startswith(_TOKEN_VOLUME)]
    if len(volumes) < len(spec["volumes"]):
        spec["volumes"] = volumes
        for container in (*spec["containers"], *spec["initContainers"]):
            container["volumeMounts"] = container["volumeMounts"][:-1]
    meta = pod.metadata
    owners = [(owner.api_version, owner.kind, owner.name, owner.controller) for owner in meta.owner_references]
    return {"name": meta.name, "namespace": meta.namespace, "labels": meta.labels, "owners": owners, "spec": spec}


def _claim_fields(claim: PersistentVolumeClaim) -> Object:
    meta, spec = claim.metadata, claim.spec
    if spec.storage_class_name == "immediate":  # The control plane has no provisioner to bind it.
        spec = msgspec.structs.replace(spec, volume_name="")
    return {"namespace": meta.namespace, "labels": meta.labels, "owners": meta.owner_references, "spec": spec}


def _device_claims(pod: Pod, objects: Sequence[Any]) -> Object:
    """Return the pod's generated ResourceClaims by the name of their entry."""
    return {
        item.metadata.annotations["resource.kubernetes.io/pod-claim-name"]: {
            "labels": item.metadata.labels,
            "annotations": item.metadata.annotations,
            "owners": item.metadata.owner_references,
            "spec": item.spec,
        }
        for item in objects
        if isinstance(item, ResourceClaim) and item.metadata.owner_references[0].uid == pod.metadata.uid
    }


def _flatten(path: str, value: Any, aliases: Mapping[str, str]) -> Iterator[str]:
    if isinstance(value, dict) and value:
        for key, item in sorted(value.items()):
            yield from _flatten(f"{path}.{key}", milli_value(item) if path.endswith(_QUANTITIES) else item, aliases)
    elif isinstance(value, list | tuple):
        for index, item in enumerate(value):
            yield from _flatten(f"{path}[{index}]", item, aliases)
    elif value is not None:
        yield f"{path} = {json.dumps(aliases.get(value, value) if isinstance(value, str) else value)}"
