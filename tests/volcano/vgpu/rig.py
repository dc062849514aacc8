"""A Volcano profile with deviceshare on an in-memory cluster, and builders for its nodes and pods."""

import json

from e2e import vgpu as stand_in
from scheduler.api import vgpu
from scheduler.api.kinds import manifest_of
from scheduler.api.volcano import GROUP_NAME
from scheduler.client.kinds import NODES, PODS
from scheduler.client.objectwriter import ObjectRequest
from scheduler.volcano.kinds import POD_GROUPS
from scheduler.volcano.vgpu.config import CONFIG_MAPS
from tests.builders import node, pod
from tests.volcano.explain.rig import ExplainRig

NUMBER, MEMORY, CORES, PERCENT = (
    f"volcano.sh/vgpu-{name}" for name in ("number", "memory", "cores", "memory-percentage")
)
DEVICE_CONFIG = f"""nvidia:
  resourceCountName: {NUMBER}
  resourceMemoryName: {MEMORY}
  resourceMemoryPercentageName: {PERCENT}
  resourceCoreName: {CORES}
"""


def conf(actions="enqueue, allocate, backfill", **arguments):
    """Return a scheduler.conf. The arguments are deviceshare's, without their prefix."""
    given = {"VGPUEnable": True, "SchedulePolicy": "binpack", **arguments}
    deviceshare = {"name": "deviceshare", "arguments": {f"deviceshare.{key}": value for key, value in given.items()}}
    first = [{"name": "priority"}, {"name": "gang", "enablePreemptable": False, "enableReclaimable": False}]
    second = [{"name": "predicates"}, {"name": "proportion"}, deviceshare]
    return json.dumps({"actions": actions, "tiers": [{"plugins": first}, {"plugins": second}]})


BINPACK = conf()


def registration(*uuids, slots=10, memory=100, model="NVIDIA-A100", mode="hami-core"):
    return "".join(f"{uuid},{slots},{memory},{model},true,{mode}:" for uuid in uuids)


def gpu_node(name, text, *more):
    """Return a node whose resource totals never run out, so that only its cards decide.

    It has the resources that the device plugin advertises, and `more`.
    """
    built = node(name).capacity(dict.fromkeys((NUMBER, MEMORY, CORES, *more), "100000"), cpu="100")
    return built.merge("metadata.annotations", {vgpu.REGISTER: text}) if text is not None else built


def share(memory=0, cores=0, cards=1, percent=0):
    """Return a container's limits."""
    amounts = {NUMBER: cards, MEMORY: memory, CORES: cores, PERCENT: percent}
    return {name: str(amount) for name, amount in amounts.items() if amount}


def gpu_pod(name, *shares, notes=None):
    """Return a pod of the group named by its first letter, with a container for each share."""
    containers = [
        {"name": f"c{index}", "resources": {"limits": each, "requests": {"cpu": "1", **each}}}
        for index, each in enumerate(shares)
    ]
    built = pod(name).scheduler("volcano").set("spec.containers", containers)
    return built.merge("metadata.annotations", {GROUP_NAME: name[0], **(notes or {})})


def with_init(built, *shares, **fields):
    """Add an init container for each share."""
    resources = ({"limits": each, "requests": each} for each in shares)
    return built.set(
        "spec.initContainers", [{"name": f"i{i}", "resources": r, **fields} for i, r in enumerate(resources)]
    )


def assigned(name, node="n0", time=1):
    """Return an unbound pod of another scheduler whose annotations wait for a node's device plugin."""
    text = "a,NVIDIA,9,0:"
    notes = {vgpu.SHARES: text, vgpu.TO_ALLOCATE: text, vgpu.ASSIGNED_NODE: node, vgpu.ASSIGNED_TIME: str(int(time))}
    return gpu_pod(name, share(9), notes=notes).scheduler("other")


def holder(name, card, memory, cores=0, on="n0"):
    """Return a running pod that has a share of one card."""
    built = gpu_pod(name, share(memory, cores), notes={vgpu.SHARES: f"{card},NVIDIA,{memory},{cores}:"})
    return built.on(on).set("status.phase", "Running")


class VgpuRig(ExplainRig):
    """Has a node n0, n1, ... for each string, whose letters are the UUIDs of cards with 100 of memory."""

    def __init__(self, *cards, conf=BINPACK):
        super().__init__(conf=conf)
        self.cluster.sync()
        self.put(*(gpu_node(f"n{index}", registration(*uuids)) for index, uuids in enumerate(cards)))

    @property
    def allocator(self):
        return self.runner.engine.profile.plugins["deviceshare"]

    def configure(self, data, name="volcano-vgpu-device-config", namespace="kube-system"):
        self.cluster.put(CONFIG_MAPS.stored({"metadata": {"name": name, "namespace": namespace}, "data": data}))

    def submit(self, *pods, **spec):
        """Add pods as one gang."""
        self.add_custom(POD_GROUPS, pods[0].build().metadata.name[0], spec={"minMember": len(pods), **spec})
        self.put(*pods)

    def notes(self, name):
        return self.cluster.get(PODS, "default", name).metadata.annotations

    def lock(self, name="n0"):
        return self.cluster.get(NODES, "", name).metadata.annotations.get(vgpu.NODE_LOCK)

    def report(self, name, **status):
        """Write a pod's status, as the kubelet does."""
        self.cluster.send(ObjectRequest("PATCH", PODS, "default", name, {"status": status}, "status"))

    def admit(self, name, version):
        """Start a bound pod with the device plugin's stand-in. Return the shares that it got, or None if it fails."""
        starting, given = manifest_of(self.cluster.get(PODS, "default", name)), []
        host = starting["spec"]["nodeName"]
        for count in stand_in.calls(starting):
            pods = sorted(map(manifest_of, self.cluster.list(PODS)), key=lambda each: each["metadata"]["name"])
            taken, notes, shares, unlocks = stand_in.allocate(version, pods, host, count)
            if taken is not None:
                self._annotate(PODS, "default", taken["metadata"]["name"], notes)
            if unlocks:
                self._annotate(NODES, "", host, {vgpu.NODE_LOCK: None})
            if not shares:
                self.report(name, phase="Failed")
                return None
            given.append(shares.replace("NVIDIA,", ""))
        self.report(name, phase="Running")
        return ";".join(given)

    def _annotate(self, resource, namespace, name, notes):
        self.cluster.send(ObjectRequest("PATCH", resource, namespace, name, {"metadata": {"annotations": notes}}))

    def shares(self, *names):
        """Return the pods' annotations without the vendor, or None for a pod that is not bound."""
        bound = self.bound()
        return [
            self.notes(name).get(vgpu.SHARES, "").replace("NVIDIA,", "") if name in bound else None for name in names
        ]

    def why(self, group):
        """Return the message of the group's first pod that fits on no node."""
        return next(task.message for task in self.runner.last.jobs[f"default/{group}"].waiting if task.fit_error)
