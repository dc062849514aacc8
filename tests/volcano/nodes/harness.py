"""Runs the node plugins without a whole session."""

from __future__ import annotations

from types import SimpleNamespace
from typing import TYPE_CHECKING, Any

from scheduler.config.volcano.types import Arguments, PluginOption, VolcanoConf
from scheduler.volcano.model.task import Task, new_task
from scheduler.volcano.nodes.pool import NodePool
from tests.plugins.harness import cycle_of, handle

if TYPE_CHECKING:
    from scheduler.cache.state import ClusterState
    from scheduler.framework.cycle import Cycle
    from scheduler.volcano.nodes.fit import Fit
    from tests.builders import PodBuilder


def option(name: str, arguments: dict[str, Any] | None = None, **switches: bool) -> PluginOption:
    return PluginOption(name, switches, Arguments(arguments))


def pool(cluster: ClusterState, *options: PluginOption) -> NodePool:
    return NodePool(VolcanoConf(("allocate",), (options,)), handle(cluster), "volcano")


def opened(kind: Any, entry: PluginOption, cluster: ClusterState, **session: Any) -> Any:
    """Build a plugin for a session that has only the nodes and the given attributes."""
    return kind(entry, SimpleNamespace(state=cluster, nodes=pool(cluster, entry).open(), **session))


def attempt(plugin: Any, pod: PodBuilder) -> tuple[Task, Cycle]:
    """Return a pod's task and its cycle after PreFilter, with all nodes feasible."""
    cycle = cycle_of(plugin.session.state, pod)
    assert plugin.session.nodes.pre_filter(cycle) is None
    return new_task(pod.build(), cycle.pod), cycle


def fit_of(plugin: Any, pod: PodBuilder) -> Fit:
    fit: Fit = plugin.session.nodes.fit(plugin.predicate(*attempt(plugin, pod)))
    return fit


def scores_of(plugin: Any, pod: PodBuilder) -> list[float] | None:
    scores = plugin.node_order(*attempt(plugin, pod))
    return None if scores is None else list(scores)
