"""Objects for admission and storage tests, and the outcome of creating them."""

from __future__ import annotations

from scheduler.api.resources import RESOURCES
from scheduler.simulate.admission.create import admit_input, try_create
from scheduler.simulate.world import World
from tests.simulate.whatif.worlds import read

HOST = "kubernetes.io/hostname"
DEFAULT = {"annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}
STORED = {"creationTimestamp": "2026-01-01T00:00:00Z"}
CLAIM_SPEC = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "2Gi"}}}
SCRATCH = [{"name": "tmp", "ephemeral": {"volumeClaimTemplate": {"spec": CLAIM_SPEC}}}]


def make(kind, name="x", meta=None, **fields):
    version = next(each.api_version for each in RESOURCES if each.kind == kind)
    return read({"apiVersion": version, "kind": kind, "metadata": {"name": name, **(meta or {})}, **fields})


def new_pod(name="p", requests=None, limits=None, meta=None, **spec):
    container = {"name": "c", "resources": {"requests": requests or {}, "limits": limits or {}}}
    return make("Pod", name, meta, spec={"containers": [container], **spec})


def new_claim(name="c", meta=None, **spec):
    return make("PersistentVolumeClaim", name, meta, spec=CLAIM_SPEC | spec)


def disk(name, size="2Gi", meta=None, **spec):
    return make(
        "PersistentVolume", name, meta, spec={"capacity": {"storage": size}, "accessModes": ["ReadWriteOnce"], **spec}
    )


def host(name, zone="a"):
    return make("Node", name, {"labels": {HOST: name, "zone": zone}}, status={"capacity": {"cpu": 4, "pods": 110}})


def csi_node(name, key="zone", **driver):
    return make("CSINode", name, spec={"drivers": [{"name": "csi", "topologyKeys": [key], **driver}]})


def storage_class(name="fast", meta=DEFAULT, **fields):
    return make("StorageClass", name, meta, **{"provisioner": "csi", **fields})


def limit_range(name="x", **item):
    return make("LimitRange", name, spec={"limits": [{"type": "Container", **item}]})


def quota(hard, used=None, **spec):
    return make("ResourceQuota", "q", spec={"hard": hard, **spec}, status={"used": used})


def outcome(item, *others):
    return try_create(applied(*others), item)


def applied(*items):
    world = World(items)
    admit_input(world)
    return world
