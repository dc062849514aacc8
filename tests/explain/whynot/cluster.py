"""A test cluster for explanations, which can also be simulated with a suggested change applied to its manifests."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import msgspec
from msgspec.structs import replace

from scheduler.assembly.profiles import build_profiles
from scheduler.config.features import FeatureGates
from scheduler.config.load import default_config
from scheduler.explain.steps import in_one_go
from scheduler.explain.whynot import explain
from scheduler.explain.whynot.search import search
from scheduler.explain.whynot.verifier import Verifier, whole
from scheduler.framework.handle import Handle
from scheduler.plugins.registry import IN_TREE
from scheduler.simulate.simulation import Simulation
from tests.builders import info, state

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.api.objects import Node, Pod
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.explain.views import WhyNot
    from scheduler.explain.whynot.search import Found
    from scheduler.framework.explain.suggestion import Suggestion
    from scheduler.framework.runtime.profile import Profile
    from scheduler.simulate.decisions import PodDecision

GATES = FeatureGates()


class Cluster:
    """A cluster of nodes, assigned pods and other objects, each given as a builder or a built object."""

    def __init__(self, nodes: Sequence[Any], pods: Sequence[Any] = (), objects: Sequence[Any] = ()) -> None:
        self.nodes: list[Node] = [item.build() if hasattr(item, "build") else item for item in nodes]
        self.pods: list[Pod] = [item.build() if hasattr(item, "build") else item for item in pods]
        self.objects = list(objects)
        self.state: ClusterState = state(self.nodes, self.pods)
        for item in self.objects:
            self.state.set_object(type(item).__name__, item)
        handle: Any = Handle(self.state, None, GATES.enabled)  # type: ignore[arg-type]
        profiles = build_profiles(default_config(feature_gates=GATES), IN_TREE, handle)
        self.profile: Profile = profiles["default-scheduler"]

    def info(self, pod: Any) -> PodInfo:
        """Return the cached record of a pending pod."""
        return info(pod, self.state)

    def why_not(self, pod: Any) -> WhyNot:
        """Return the explanation of an unschedulable pod, and assert that it survives serialization."""
        answer = explain(self.state, self.profile, self.info(pod))
        assert answer is not None
        assert not [note for note in answer.not_tried if "explainer" in note]
        assert msgspec.json.decode(msgspec.json.encode(answer), type=type(answer)) == answer
        return answer

    def found(self, pod: Any) -> list[Found]:
        """Return the changes that the search verified."""
        verifier = Verifier(self.state, self.profile, self.info(pod))
        found = in_one_go(search(verifier, 6))
        assert not verifier.errors
        return found

    async def placed(self, pod: Pod, change: Suggestion) -> PodDecision:
        """Simulate this cluster with the change applied, and return the pod's decision."""
        gone = set() if change.evicts else {old.uid for old in change.gone}
        others = {(kind, item.metadata.namespace, item.metadata.name) for kind, item in change.objects}
        objects: list[Any] = [
            item
            for item in self.objects
            if (type(item).__name__, item.metadata.namespace, item.metadata.name) not in others
        ]
        objects += [item for _, item in change.objects]
        objects += [change.nodes.get(node.metadata.name, same)(node) for node in self.nodes]
        objects += change.new
        objects += [old for old in self.pods if old.metadata.uid not in gone]
        objects += [_there(new) for new in change.come]
        config = default_config(feature_gates=GATES)
        simulation = Simulation(
            [*objects, change.edited(pod)], config, registry=IN_TREE, gates=GATES, takes_all=True, seed=0
        )
        decisions = {decision.pod: decision for decision in await simulation.run()}
        return decisions[f"{pod.metadata.namespace}/{pod.metadata.name}"]


def _there(pod: PodInfo) -> Pod:
    """Return the manifest of a pod that a change adds, assigned to its node."""
    known = whole(pod)
    return replace(known, spec=replace(known.spec, node_name=pod.node_name))


def same(node: Node) -> Node:
    """Return the node unchanged."""
    return replace(node)
