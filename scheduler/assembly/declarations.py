"""Validates and collects the kinds that plugins declare."""

from __future__ import annotations

from collections import defaultdict
from itertools import chain
from typing import TYPE_CHECKING, Any, Final

from scheduler.api.kinds import Kind, Permission, built_in
from scheduler.api.type_names import VOLCANO_GANGS
from scheduler.client.polling import Poll
from scheduler.framework.interface import FilterPlugin, ScorePlugin

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.cycle.scheduler import Scheduler
    from scheduler.framework.interface import Plugin
    from scheduler.framework.runtime.profile import Profile

STANDARD: Final = (
    *built_in("Service", "ReplicationController", "ReplicaSet", "StatefulSet", "PodDisruptionBudget"),
    *built_in("StorageClass", "CSIDriver", "CSINode", "CSIStorageCapacity", "VolumeAttachment"),
    *built_in("PersistentVolume", "PersistentVolumeClaim"),
    *built_in("DeviceClass", optional=True),
)
"""The kinds that an out-of-tree plugin may read if it declares none. Snapshots always include them."""


def prepare(plugin: Plugin) -> None:
    """Validate a plugin's declarations, and make changes of its kinds invalidate its results. Raises ValueError."""
    for field, type_ in (("watches", Kind), ("writes", Permission), ("polls", Poll)):
        value = getattr(plugin, field)
        if not isinstance(value, tuple | list) or not all(isinstance(item, type_) for item in value):
            raise ValueError(f"`{field}` must be a tuple of {type_.__name__}")
    for kind in plugin.watches:
        if kind.key in ("Pod", "Node", "Namespace"):
            raise ValueError(f"{kind} are always in `handle.state`; remove them from `watches`")
    # In-tree plugins track built-in kinds themselves, by object.
    keys = [kind.key for kind in plugin.watches if kind.custom or plugin.out_of_tree]
    if keys and isinstance(plugin, FilterPlugin | ScorePlugin) and "epoch" not in vars(plugin):
        epoch = plugin.epoch
        vars(plugin).update(
            epoch=lambda cycle: (epoch(cycle), *map(cycle.state.objects.version, keys)),
            epoch_is_constant=lambda _cycle: False,
        )


def watches_of(plugin: Plugin) -> Sequence[Kind[Any]]:
    """Return the kinds to watch for a plugin. In a simulation, they include those that replace its feeds."""
    return (*_declared(plugin), *(kind for poll in plugin.polls if not poll.live for kind in poll.feed.inputs))


def _declared(plugin: Plugin) -> Sequence[Kind[Any]]:
    return STANDARD if plugin.out_of_tree and not plugin.watches else plugin.watches


def active_profiles(scheduler: Scheduler) -> list[Profile]:
    """Return a scheduler's ordinary profiles, and the current one of its Volcano conf."""
    profiles = list(scheduler.profiles.values())
    if VOLCANO_GANGS in scheduler.group_schedulers:
        from scheduler.volcano.runner import runner_of  # imported only when enabled

        if (runner := runner_of(scheduler)) is not None:
            profiles.append(runner.engine.profile)
    return profiles


def watched_kinds(profiles: Iterable[Profile]) -> list[Kind[Any]]:
    """Return the declarations of all enabled plugins. A kind may occur several times."""
    return [kind for profile in profiles for plugin in profile.plugins.values() for kind in watches_of(plugin)]


def polls_of(profiles: Iterable[Profile]) -> list[Poll[Any]]:
    """Return the polls of all enabled plugins."""
    return [poll for profile in profiles for plugin in profile.plugins.values() for poll in plugin.polls]


def rbac_rules(
    profiles: Iterable[Profile], watches: Iterable[Kind[Any]] = (), writes: Iterable[Permission] = ()
) -> list[dict[str, list[str]]]:
    """Return the ClusterRole rules for the declarations of all enabled plugins, and for `watches` and `writes`."""
    verbs: dict[tuple[str, str, str], set[str]] = defaultdict(set)  # by group, resource, and object name if any
    plugins = [plugin for profile in profiles for plugin in profile.plugins.values()]
    for kind in chain(watches, *map(_declared, plugins)):
        verbs[kind.resource.group, kind.resource.plural, kind.only[1] if kind.only else ""].update(
            ("get", "list", "watch")
        )
    for kind in (kind for plugin in plugins for poll in plugin.polls for kind in poll.feed.lists):
        verbs[kind.resource.group, kind.resource.plural, ""].add("list")
    for permission in chain(writes, *(plugin.writes for plugin in plugins)):
        verbs[permission.group, permission.resource, ""].update(permission.verbs)
    return [
        {
            "apiGroups": [group],
            "resources": [resource],
            **({"resourceNames": [name]} if name else {}),
            "verbs": sorted(each),
        }
        for (group, resource, name), each in sorted(verbs.items())
    ]
