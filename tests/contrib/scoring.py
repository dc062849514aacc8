"""Runs one plugin's Score and NormalizeScore on all nodes."""

from scheduler.config.features import FeatureGates
from tests.builders import pod
from tests.plugins.harness import cycle_of, handle


def build(plugin, cluster, args=None):
    return plugin(args and args.defaulted(FeatureGates()), handle(cluster))


def scores(plugin, cluster):
    cycle = cycle_of(cluster, pod("incoming"))
    normalized = plugin.normalize(cycle, plugin.score(cycle, cycle.nodes))
    return [int(normalized[row]) for row in cluster.nodes.rows.values()]
