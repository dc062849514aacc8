"""A custom kind and a cached filter that reads it."""

import msgspec
import numpy as np

from scheduler import sdk
from scheduler.config.features import FeatureGates
from scheduler.config.load import load_config
from scheduler.config.types import API_VERSION, KIND
from scheduler.plugins.registry import IN_TREE


class Group(msgspec.Struct):
    size: int


GROUPS = sdk.Kind("a.example/v1", "PodGroup", "podgroups", type=Group)
OTHER_GROUPS = sdk.Kind("b.example/v1", "PodGroup", "podgroups")
NODE = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n"}, "status": {"allocatable": {"pods": "99"}}}


def group(size=1, api_version="a.example/v1", name="g"):
    return {"apiVersion": api_version, "kind": "PodGroup", "metadata": {"namespace": "ns", "name": name}, "size": size}


def pod(name, scheduler="grouped"):
    spec = {"schedulerName": scheduler, "containers": [{"name": "c", "image": "i"}]}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"namespace": "ns", "name": name}, "spec": spec}


class NeedsGroup(sdk.FilterPlugin):
    name = "NeedsGroup"
    depends = sdk.Change.LABELS
    watches = (GROUPS,)
    writes = (GROUPS.allow("patch", subresource="status"),)

    def __init__(self, _args, handle):
        self.groups = handle.watched(GROUPS)

    def filter(self, cycle, nodes):
        return np.full(len(nodes), self.groups.get("ns", "g") is None)

    def status(self, cycle, code):
        return sdk.unresolvable("no group")


REGISTRY = {**IN_TREE, "NeedsGroup": NeedsGroup}
GATES = FeatureGates()


def document(*, enabled=True):
    plugins = {"multiPoint": {"enabled": [{"name": "NeedsGroup"}] if enabled else []}}
    profiles = [{"schedulerName": "grouped", "plugins": plugins}, {"schedulerName": "plain"}]
    return {"apiVersion": API_VERSION, "kind": KIND, "profiles": profiles}


def config(value=None):
    return load_config(value or document(), source="test", known_plugins=REGISTRY, feature_gates=GATES)
