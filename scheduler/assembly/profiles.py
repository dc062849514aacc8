"""Builds profiles and their plugins from a configuration (pkg/scheduler/profile, framework/runtime NewFramework)."""

from __future__ import annotations

from contextlib import contextmanager
from types import MappingProxyType
from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.assembly.declarations import prepare, watched_kinds
from scheduler.assembly.extenders import build_extenders
from scheduler.config.errors import ConfigError, plain
from scheduler.config.plugins import (
    DEFERRED_POD_SCHEDULING,
    check_common_queue_sort,
    enabled_names,
    expand,
    without_plugin,
)
from scheduler.framework.group_points import GROUP_POINTS
from scheduler.framework.interface import POINTS, Plugin
from scheduler.framework.runtime.boundary import guard
from scheduler.framework.runtime.profile import Profile
from scheduler.plugins.registry import IN_TREE

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Mapping, Sequence

    from scheduler.cache.state import ClusterState
    from scheduler.client.extender.interface import Extender
    from scheduler.config.types import KubeSchedulerConfiguration
    from scheduler.config.types import Profile as ProfileConfig
    from scheduler.framework.handle import Factory, Handle


def build_profiles(
    config: KubeSchedulerConfiguration,
    registry: Mapping[str, Factory],
    handle: Handle,
    *,
    source: str = "",
    extenders: Sequence[Extender] | None = None,
    former: Mapping[str, Profile] = MappingProxyType({}),
) -> dict[str, Profile]:
    """Build the profiles of a configuration, keyed by scheduler name, with plugins from `registry`.

    All profiles share `extenders`, which are built if not given. A plugin instance in the `former` profile of the same
    name is reused if its arguments are unchanged, because it may have work in flight. Raises ConfigError for any
    configuration that kube-scheduler would reject at startup.
    """
    if extenders is None:
        extenders = build_extenders(config, source=source)
    # A reload can enable any installed plugin, and by then it would be too late to keep the pods' own fields.
    if any(factory is not IN_TREE.get(name) for name, factory in registry.items()):
        handle.state.shapes.per_pod = True
    built = {}
    expanded = []
    for index, given in enumerate(config.profiles):
        path, profile = f"profiles[{index}]", given
        if DEFERRED_POD_SCHEDULING not in registry:
            profile = replace(given, plugins=without_plugin(given.plugins, DEFERRED_POD_SCHEDULING))
        plugins = _plugins(profile, path, registry, handle, source, former.get(profile.scheduler_name))

        def implements(name: str, point: str, plugins: Mapping[str, Plugin] = plugins) -> bool:
            kind = POINTS.get(point) or GROUP_POINTS.get(point)
            return kind is not None and isinstance(plugins.get(name), kind)

        with _in(source):
            points = expand(profile.plugins, implements, scheduler_name=profile.scheduler_name, path=path)
        expanded.append((profile, points))
        used = {name for names in points.points.values() for name in names}
        built[profile.scheduler_name] = Profile(
            profile.scheduler_name,
            plugins={name: plugin for name, plugin in plugins.items() if name in used},
            points=points.points,
            weights=points.score_weights,
            placement_weights=points.placement_score_weights,
            percentage_of_nodes_to_score=profile.percentage_of_nodes_to_score,
            extenders=extenders,
            arguments={name: profile.args(name) for name in plugins if name in used},
        )
    with _in(source):
        check_common_queue_sort(expanded)
    handle.state.objects.declared.update(kind.key for kind in watched_kinds(built.values()))
    for name, live in built.items():
        live.remake = _remake(name, config, registry, handle, extenders)
    return built


@contextmanager
def _in(source: str) -> Iterator[None]:
    """Attribute any ConfigError to `source`."""
    try:
        yield
    except ConfigError as exc:
        raise ConfigError(source, exc.errors) from exc


def _remake(
    name: str,
    config: KubeSchedulerConfiguration,
    registry: Mapping[str, Factory],
    handle: Handle,
    extenders: Sequence[Extender],
) -> Callable[[ClusterState], Profile]:
    """Return a function that rebuilds the profile and its plugins for another cluster state."""
    return lambda state: build_profiles(config, registry, replace(handle, state=state), extenders=extenders)[name]


def _plugins(
    profile: ProfileConfig,
    path: str,
    registry: Mapping[str, Factory],
    handle: Handle,
    source: str,
    former: Profile | None,
) -> dict[str, Plugin]:
    """Return one instance of every plugin that is enabled at any extension point."""
    known = former.plugins if former is not None else {}
    plugins = {}
    problems = []
    for name in sorted(enabled_names(profile.plugins)):
        factory = registry.get(name)
        if factory is None:
            problems.append(plain(f'plugin "{name}" does not exist', f"{path}.plugins"))
            continue
        args = profile.args(name)
        if former is not None and name in known and former.arguments.get(name) == args:
            plugins[name] = known[name]
            continue
        try:
            plugin = factory(args, handle)
            plugins[name] = plugin if factory is IN_TREE.get(name) else guard(name, plugin)
            prepare(plugins[name])
        except ValueError as exc:
            problems.append(plain(f'initializing plugin "{name}": {exc}', f"{path}.pluginConfig"))
    if problems:
        raise ConfigError(source, problems)
    return plugins
