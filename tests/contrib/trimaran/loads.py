"""Plugins with a given load, on clusters made with `tests.builders`."""

from __future__ import annotations

from datetime import UTC, datetime

from scheduler import sdk
from scheduler.client.memory import MemoryCluster, MemoryWriter
from scheduler.config.load import load_config
from scheduler.contrib.trimaran.report import Report
from scheduler.plugins.registry import IN_TREE
from tests.builders import info, node, pod

PACKING, BALANCING = "TargetLoadPacking", "LoadVariationRiskBalancing"
END = 1_800_000_000.0


def document(name, **args):
    """A configuration in which only this plugin scores."""
    score = {"disabled": [{"name": "*"}], "enabled": [{"name": name}]}
    return {
        "apiVersion": "kubescheduler.config.k8s.io/v1",
        "kind": "KubeSchedulerConfiguration",
        "profiles": [{"plugins": {"score": score}, "pluginConfig": [{"name": name, "args": args}]}],
    }


def configured(name, **args):
    return load_config(document(name, **args), source="", known_plugins=IN_TREE, feature_gates=sdk.FeatureGates())


def arguments(name, **args):
    return configured(name, **args).profiles[0].args(name)


def small(name="a"):
    return node(name).capacity(cpu="1", memory="1Gi")


def limited(name, cpu):
    return pod(name).set("spec.containers", [{"name": "main", "resources": {"limits": {"cpu": cpu}}}])


def stamp(seconds):
    return datetime.fromtimestamp(seconds, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def bound(builder, node_name, at):
    condition = {"type": "PodScheduled", "status": "True", "lastTransitionTime": stamp(at)}
    return builder.on(node_name).set("status.conditions", [condition])


def node_metrics(name, cpu, memory="0", **fields):
    head = {"apiVersion": "metrics.k8s.io/v1beta1", "kind": "NodeMetrics", "metadata": {"name": name}}
    return {**head, "usage": {"cpu": cpu, "memory": memory}, **fields}


class Running:
    """A plugin as in a running scheduler, after it has fetched `loads`. No fetch is ever started."""

    def __init__(self, name, cluster, loads, **args):
        self.state = cluster
        self.handle = sdk.Handle(cluster, MemoryWriter(MemoryCluster()), sdk.FeatureGates().enabled)
        self.handle.polls.live = True
        self.plugin = IN_TREE[name](arguments(name, **args), self.handle)
        (self.poll,) = self.plugin.polls
        self.poll.publish(Report(loads, END))

    def scores(self, builder):
        cycle = sdk.Cycle(info(builder, self.state), self.state, "berth")
        scores = self.plugin.score(cycle, cycle.nodes).tolist()
        return {name: scores[row] for name, row in self.state.nodes.rows.items()}

    def pair(self, builder):
        return sdk.ScorePair(self.state, None, info(builder, self.state), (0, 1), (0, 0))

    def explained(self, builder):
        return self.plugin.describe_scores(self.pair(builder))

    def note(self):
        return self.plugin.score_note(self.pair(pod("p")))
