"""Discovers out-of-tree plugins in the entry-point group `berth.plugins`.

An entry such as `LowPrice = "berth_low_price:make"` maps a plugin name to a `handle.Factory` or a `Registration`.
The package is imported only when a profile enables the plugin.
"""

from __future__ import annotations

from importlib.metadata import EntryPoint, entry_points
from typing import TYPE_CHECKING, Any, Final, TypeVar

import msgspec

from scheduler.config.args.registry import ArgsProvider
from scheduler.framework.interface import Plugin

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

    from scheduler.config.args.base import PluginArgs
    from scheduler.framework.handle import Factory, Handle

GROUP: Final = "berth.plugins"

T = TypeVar("T")


def discover(in_tree: Mapping[str, Factory], found: Iterable[EntryPoint] | None = None) -> dict[str, Factory]:
    """Return the in-tree and installed factories by name. `found` replaces the installed entry points.

    Raises ValueError for a duplicate name.
    """
    factories = dict(in_tree)
    sources: dict[str, EntryPoint] = {}
    for entry in entry_points(group=GROUP) if found is None else found:
        if entry.name in in_tree and not getattr(in_tree[entry.name], "replaceable", False):
            raise ValueError(f'{_origin(entry)}: plugin "{entry.name}" has the name of an in-tree plugin; rename it')
        other = sources.get(entry.name)
        if other is not None and (other.value, _package(other)) != (entry.value, _package(entry)):
            raise ValueError(
                f'plugin "{entry.name}" is registered twice, by {_origin(other)} and by {_origin(entry)}; uninstall one'
            )
        sources[entry.name] = entry
        factories[entry.name] = _Installed(entry)
    return factories


def arguments(args: Any, kind: type[T]) -> T:
    """Convert a factory's `args` to `kind`, applying its defaults.

    Raises a ValueError that names the invalid field. Set `forbid_unknown_fields` on the type to reject misspelt ones.
    """
    try:
        return msgspec.convert({} if args is None else args, kind)
    except msgspec.ValidationError as exc:
        raise ValueError(f"args: {exc}") from exc


class _Installed(ArgsProvider):
    """The factory behind an entry point, which is imported on first use."""

    def __init__(self, entry: EntryPoint) -> None:
        self._entry = entry

    def args_type(self) -> type[PluginArgs] | None:
        factory = self._load()
        return factory.args_type() if isinstance(factory, ArgsProvider) else None

    def __call__(self, args: Any, handle: Handle) -> Plugin:
        plugin = self._load()(args, handle)
        if not isinstance(plugin, Plugin):
            raise ValueError(f"{_origin(self._entry)} returned {type(plugin).__name__}, expected a Plugin")
        if plugin.name != self._entry.name:
            raise ValueError(f'{_origin(self._entry)} returned a plugin named "{plugin.name}"; the names must match')
        return plugin

    def _load(self) -> Any:
        try:
            factory = self._entry.load()
        except (ImportError, AttributeError) as exc:
            raise ValueError(f"{_origin(self._entry)} can't be loaded: {exc}") from exc
        if not callable(factory):
            raise ValueError(f"{_origin(self._entry)} is not callable; it must be a plugin factory")
        return factory


def _package(entry: EntryPoint) -> str:
    return entry.dist.name if entry.dist is not None else ""


def _origin(entry: EntryPoint) -> str:
    package = _package(entry)
    where = f" of package {package}" if package else ""
    return f'entry point "{entry.name} = {entry.value}" (group {GROUP}){where}'
