"""Third-party code written for Berth 0.1.0. Do not update its imports or method names."""

import msgspec
import numpy as np
from scheduler.app.cases import CaseRunner

from scheduler.cache.changes import Change
from scheduler.cache.nodes import CPU
from scheduler.config.features import FeatureGates
from scheduler.framework.arithmetic import normalize
from scheduler.framework.events import ActionType, EventHint, EventResource
from scheduler.framework.interface import EnqueueExtensions, FilterPlugin, PreFilterPlugin, ScorePlugin
from scheduler.framework.per_node import NodeFilterPlugin, NodeScorePlugin
from scheduler.framework.registry import arguments, discover
from scheduler.framework.status import unresolvable, unschedulable
from scheduler.plugins.registry import IN_TREE

CALLED_OVERRIDES = set()


class SpareCpuArgs(msgspec.Struct, rename="camel", forbid_unknown_fields=True):
    spare_millis: int = 0


class SpareCpu(PreFilterPlugin, FilterPlugin, ScorePlugin, EnqueueExtensions):
    """A vectorised, cached plugin that leaves some CPU unrequested on each node."""

    name = "SpareCpu"
    depends = Change.ALLOCATABLE | Change.REQUESTED
    sees_labels = False
    bounded = True

    def __init__(self, args, handle):
        self.spare = arguments(args, SpareCpuArgs).spare_millis

    def pre_filter(self, cycle):
        cycle.data[self.name] = cycle.shape.usage.requests.get("cpu", 0) + self.spare

    def pre_filter_settled(self, cycle):
        CALLED_OVERRIDES.add("pre_filter_settled")
        return True

    def filter(self, cycle, nodes):
        return (nodes.requested(CPU) + cycle.data[self.name] > nodes.allocatable(CPU)).astype(np.uint8)

    def status(self, cycle, code):
        return unschedulable("node(s) had no spare CPU")

    def score(self, cycle, nodes):
        return np.clip((nodes.allocatable(CPU) - nodes.requested(CPU)) // 100, 0, 100)

    def events_to_register(self):
        return [EventHint(EventResource.ASSIGNED_POD, ActionType.DELETE)]


class Tier(NodeFilterPlugin, NodeScorePlugin):
    """A per-node plugin that requires a `tier` label and prefers low tiers with few pods."""

    name = "Tier"
    normalizes = True

    def __init__(self, args, handle):
        assert handle.state is not None

    def filter_node(self, cycle, node):
        return None if "tier" in node.labels else unresolvable("node(s) had no tier")

    def score_node(self, cycle, node):
        return int(node.labels["tier"]) + len(node.pods)

    def normalize(self, cycle, scores):
        return normalize(scores, reverse=True)


def run_case(case):
    """Decide one case as the plugin guide of 0.1.0 does in its tests."""
    decision = CaseRunner(discover(IN_TREE), FeatureGates()).run(case)
    return {
        "best": decision.best,
        "raw": {name: node.raw for name, node in decision.feasible.items()},
        "reasons": {name: node.reasons for name, node in decision.infeasible.items()},
    }
