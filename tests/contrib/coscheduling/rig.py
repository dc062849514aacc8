"""A scheduler with Coscheduling on an in-memory cluster, stepped by the test."""

import asyncio
from collections import Counter
from functools import partial

import msgspec

from scheduler.api.decode import decode_as
from scheduler.api.objects import Node, Pod
from scheduler.api.times import format_time, parse_time
from scheduler.assembly.build import assemble, connect
from scheduler.client.errors import ApiError
from scheduler.client.kinds import PODS
from scheduler.client.memory import MemoryCluster, MemoryWriter
from scheduler.config.features import FeatureGates
from scheduler.config.load import load_config
from scheduler.contrib.coscheduling.pod_group import LABEL, POD_GROUPS
from scheduler.cycle.self_check import check
from scheduler.plugins.registry import IN_TREE

START = parse_time("2026-03-01T00:00:00Z")
GATE = {"schedulingGates": [{"name": "example.com/hold"}]}


def config(**args):
    plugins = {
        "multiPoint": {"enabled": [{"name": "Coscheduling"}]},
        "queueSort": {"enabled": [{"name": "Coscheduling"}], "disabled": [{"name": "*"}]},
    }
    return {
        "apiVersion": "kubescheduler.config.k8s.io/v1",
        "kind": "KubeSchedulerConfiguration",
        "profiles": [
            {
                "schedulerName": "default-scheduler",
                "plugins": plugins,
                "pluginConfig": [{"name": "Coscheduling", "args": args}],
            }
        ],
    }


def load(document):
    return load_config(document, source="test", known_plugins=IN_TREE, feature_gates=FeatureGates())


def node(name, cpu=1, **more):
    status = {"allocatable": {"cpu": str(cpu), "memory": "8Gi", "pods": "110", **more}}
    return {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}, "status": status}


def group(name, size, age=100, namespace="default", **spec):
    meta = {"name": name, "namespace": namespace, "creationTimestamp": format_time(START - age)}
    spec = {"minMember": size, **spec}
    return {"apiVersion": "scheduling.x-k8s.io/v1alpha1", "kind": "PodGroup", "metadata": meta, "spec": spec}


def pod(name, of="", cpu=1, *, namespace="default", phase="Pending", job="", **spec):
    meta = {"name": name, "namespace": namespace, "uid": f"{namespace}.{name}", "labels": {LABEL: of} if of else {}}
    if job:
        meta["ownerReferences"] = [
            {"apiVersion": "batch/v1", "kind": "Job", "name": job, "uid": job, "controller": True}
        ]
    container = {"name": "main", "image": "app", "resources": {"requests": {"cpu": str(cpu)}}}
    spec = {"schedulerName": "default-scheduler", "containers": [container], **spec}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": meta, "spec": spec, "status": {"phase": phase}}


def members(of, count, **more):
    return [pod(f"{of}-{index}", of, **more) for index in range(count)]


def stored(manifest):
    kind = manifest["kind"]
    return POD_GROUPS.stored(manifest) if kind == "PodGroup" else decode_as({"Pod": Pod, "Node": Node}[kind], manifest)


class FlakyWriter(MemoryWriter):
    def __init__(self, cluster):
        super().__init__(cluster)
        self.refusals = Counter()

    async def bind(self, namespace, name, uid, node):
        if self.refusals[name]:
            self.refusals[name] -= 1
            raise ApiError(500, "InternalError", "etcd is unavailable")
        await super().bind(namespace, name, uid, node)


class Rig:
    def __init__(self, *manifests, **args):
        self.now = START
        self.cluster = MemoryCluster(map(stored, manifests), now=lambda: self.now)
        self.writer = FlakyWriter(self.cluster)
        self.tried = []
        self.scheduler = assemble(
            load(config(**args)),
            registry=IN_TREE,
            gates=FeatureGates(),
            writer=self.writer,
            clock=lambda: self.now,
            checked=check,
            decided=lambda entry, *_: self.tried.append(entry.pod.name),
        )
        connect(self.scheduler, self.cluster)
        self.cluster.sync()
        self.profile = self.scheduler.profiles["default-scheduler"]
        self.plugin = self.profile.plugins["Coscheduling"]
        self.pod = partial(self.cluster.get, PODS, "default")

    def put(self, *manifests):
        for manifest in manifests:
            self.cluster.put(stored(manifest))

    def terminate(self, name):
        meta = msgspec.structs.replace(self.pod(name).metadata, deletion_timestamp=format_time(self.now))
        self.cluster.put(msgspec.structs.replace(self.pod(name), metadata=meta))

    async def settle(self):
        for _ in range(10):
            await asyncio.sleep(0)

    async def step(self, attempts=1):
        """Run at most that many attempts, each with its binding cycle."""
        for _ in range(attempts):
            self.now += 0.001
            self.scheduler.schedule_next()
            await self.settle()

    async def close(self):
        for waiting in self.scheduler.waiting:
            waiting.reject("", "the test is over")
        await self.scheduler.settle()

    def message(self, name):
        return self.scheduler.queue.get("default", name).last_message

    def info(self, name):
        return self.scheduler.unscheduled.find("default", name)

    @property
    def bound(self):
        return sorted(one.metadata.name for one in self.cluster.list(PODS) if one.spec.node_name)

    @property
    def waiting(self):
        return sorted(one.pod.name for one in self.scheduler.waiting)
