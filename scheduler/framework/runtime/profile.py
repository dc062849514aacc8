"""A profile: one configured set of plugins, and how it filters and scores the nodes for a pod."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final, TypeVar

from scheduler.framework.group_points import (
    PlacementFeasiblePlugin,
    PlacementGeneratePlugin,
    PlacementScorePlugin,
    PodGroupPostFilterPlugin,
)
from scheduler.framework.interface import (
    BindPlugin,
    EnqueueExtensions,
    FilterPlugin,
    PermitPlugin,
    Plugin,
    PostBindPlugin,
    PostFilterPlugin,
    PreBindPlugin,
    PreEnqueuePlugin,
    PreFilterPlugin,
    PreScorePlugin,
    QueueSortPlugin,
    ReservePlugin,
    ScorePlugin,
)
from scheduler.framework.resultcache.shape_cache import ShapeCaches

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence

    from scheduler.cache.shapes import PodShape
    from scheduler.cache.state import ClusterState
    from scheduler.client.extender.interface import Extender

P = TypeVar("P", bound=Plugin)

_SHAPES: Final = 512
"""The most shapes that a profile caches. On a large cluster, the limit on bytes applies first."""


class Profile:
    """A profile's plugins at each extension point, in call order.

    `points` maps extension points to plugin names. `weights` and `arguments` are by plugin name. `extenders` run in
    order after the plugins. Raises ValueError for a plugin that is missing or does not implement its extension point.
    """

    def __init__(
        self,
        name: str,
        *,
        plugins: Mapping[str, Plugin],
        points: Mapping[str, Sequence[str]],
        weights: Mapping[str, int],
        percentage_of_nodes_to_score: int | None = None,
        extenders: Sequence[Extender] = (),
        arguments: Mapping[str, Any] | None = None,
        placement_weights: Mapping[str, int] | None = None,
    ) -> None:
        self.name = name
        self.arguments = dict(arguments or {})
        self.percentage_of_nodes_to_score = percentage_of_nodes_to_score
        self.extenders = extenders
        self.plugins = dict(plugins)

        def at(point: str, kind: type[P]) -> list[P]:
            return [self._plugin(point, plugin, kind) for plugin in points.get(point, ())]

        self.pre_enqueue = at("preEnqueue", PreEnqueuePlugin)
        self.queue_sort = at("queueSort", QueueSortPlugin)
        self.pre_filter = at("preFilter", PreFilterPlugin)
        self.filter = at("filter", FilterPlugin)
        self.post_filter = at("postFilter", PostFilterPlugin)
        self.pre_score = at("preScore", PreScorePlugin)
        self.score: list[tuple[ScorePlugin, int]] = [
            (plugin, weights[plugin.name]) for plugin in at("score", ScorePlugin)
        ]
        self.reserve = at("reserve", ReservePlugin)
        self.permit = at("permit", PermitPlugin)
        self.pre_bind = at("preBind", PreBindPlugin)
        self.bind = at("bind", BindPlugin)
        self.post_bind = at("postBind", PostBindPlugin)
        self.placement_feasible = [p for p in self.plugins.values() if isinstance(p, PlacementFeasiblePlugin)]
        if "placementFeasible" in points:  # configurable from Kubernetes 1.38
            self.placement_feasible = at("placementFeasible", PlacementFeasiblePlugin)
        self.placement_generate = at("placementGenerate", PlacementGeneratePlugin)
        self.placement_score: list[tuple[PlacementScorePlugin, int]] = [
            (plugin, (placement_weights or {}).get(plugin.name, 1))
            for plugin in at("placementScore", PlacementScorePlugin)
        ]
        self.pod_group_post_filter = at("podGroupPostFilter", PodGroupPostFilterPlugin)
        self.enqueue_extensions = [p for p in self.plugins.values() if isinstance(p, EnqueueExtensions)]
        deciding: list[Plugin] = [
            *self.pre_filter,
            *self.filter,
            *self.pre_score,
            *(scorer for scorer, _ in self.score),
        ]
        self._sees_labels = any(plugin.sees_labels and _is_cached(plugin) for plugin in deciding)
        self._by_content = any(plugin.out_of_tree and _is_cached(plugin) for plugin in deciding)
        self.caches = ShapeCaches(_SHAPES, sees_labels=self._sees_labels, by_content=self._by_content)
        self.remake: Callable[[ClusterState], Profile] | None = None
        """An optional function that rebuilds this profile with new plugins for another state."""

    def _plugin(self, point: str, name: str, kind: type[P]) -> P:
        plugin = self.plugins.get(name)
        if plugin is None:
            raise ValueError(f'profile "{self.name}": {point} plugin "{name}" does not exist')
        if not isinstance(plugin, kind):
            raise ValueError(f'profile "{self.name}": plugin "{name}" does not extend {point} plugin')
        return plugin

    def filtered_as(self, shape: PodShape) -> PodShape:
        """Return a shape that is the same only for pods that this profile's filters cannot tell apart."""
        return shape if any(plugin.out_of_tree for plugin in (*self.pre_filter, *self.filter)) else shape.shared

    def on(self, state: ClusterState) -> Profile:
        """Return this profile for another state, with empty caches.

        Plugins are recreated if possible, since they may refer to their original state.
        """
        if self.remake is None:
            return self.aside()
        fresh = self.remake(state)
        for name, plugin in fresh.plugins.items():
            if plugin is not self.plugins[name]:
                plugin.copy_history(self.plugins[name])
        return fresh

    def aside(self) -> Profile:
        """Return a copy with the same plugins and separate, empty caches."""
        clone = object.__new__(Profile)
        clone.__dict__.update(self.__dict__)
        clone.caches = ShapeCaches(_SHAPES, sees_labels=self._sees_labels, by_content=self._by_content)
        return clone


def _is_cached(plugin: Plugin) -> bool:
    """Return whether any of the plugin's results may be cached for other pods."""
    if isinstance(plugin, FilterPlugin | ScorePlugin) and not plugin.per_cycle:
        return True
    kind = type(plugin)
    return (
        issubclass(kind, PreFilterPlugin) and kind.pre_filter_is_constant is not PreFilterPlugin.pre_filter_is_constant
    ) or (issubclass(kind, PreScorePlugin) and kind.pre_score_is_constant is not PreScorePlugin.pre_score_is_constant)
