"""A Volcano profile with deviceshare on an in-memory cluster, and builders for its nodes and pods."""

import json

from scheduler.api import vgpu
from scheduler.api.volcano import GROUP_NAME
from scheduler.client.kinds import NODES, PODS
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


def gpu_node(name, text):
    """Return a node whose resource totals never run out, so that only its cards decide."""
    built = node(name).capacity(dict.fromkeys((NUMBER, MEMORY, CORES, PERCENT), "100000"), cpu="100")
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

    def shares(self, *names):
        """Return the pods' annotations without the vendor, or None for a pod that is not bound."""
        bound = self.bound()
        return [
            self.notes(name).get(vgpu.SHARES, "").replace("NVIDIA,", "") if name in bound else None for name in names
        ]

    def why(self, group):
        """Return the message of the group's first pod that fits on no node."""
        return next(task.message for task in self.runner.last.jobs[f"default/{group}"].waiting if task.fit_error)
