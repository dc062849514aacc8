"""A plugin's registration: its name, its factory and the type of its arguments."""

from __future__ import annotations

from dataclasses import dataclass
from pkgutil import resolve_name
from typing import TYPE_CHECKING, Any

import msgspec

from scheduler.config.args.base import PluginArgs
from scheduler.config.args.registry import ArgsProvider

if TYPE_CHECKING:
    from scheduler.framework.handle import Factory, Handle
    from scheduler.framework.interface import Plugin


@dataclass(frozen=True)
class Registration(ArgsProvider):
    """A plugin factory that also tells the configuration loader the type of the plugin's arguments.

    `factory` and `args` are objects, or "module:attribute" references that are imported once a profile enables the
    plugin. With `args`, the factory receives a defaulted and validated instance of that type. An installed plugin
    may take the name of an in-tree one that is `replaceable`. `variants` has pairs of a feature gate and the factory
    to use instead while that gate is on.
    """

    name: str
    factory: Factory | str
    args: type[PluginArgs] | str | None = None
    replaceable: bool = False
    variants: tuple[tuple[str, Factory | str], ...] = ()

    def args_type(self) -> type[PluginArgs] | None:
        """Return the type of the arguments, if any. Raises ValueError if it cannot be imported or used."""
        if self.args is None:
            return None
        kind = _resolve(self.args)
        if not (isinstance(kind, type) and issubclass(kind, PluginArgs)):
            raise ValueError(f"{self.args!r} is not a subclass of PluginArgs")
        try:
            msgspec.inspect.type_info(kind)
        except (NameError, TypeError) as exc:
            raise ValueError(f"{kind.__name__} has an annotation that cannot be used at run time: {exc}") from exc
        try:
            kind()
        except (TypeError, ValueError) as exc:
            raise ValueError(f"every field of {kind.__name__} needs a valid default: {exc}") from exc
        return kind

    def __call__(self, args: Any, handle: Handle) -> Plugin:
        """Build the plugin. Raises ValueError if the factory cannot be loaded or `args` has the wrong type."""
        kind = self.args_type()
        if kind is not None and not isinstance(args, kind):
            raise ValueError(f"args must be a {kind.__name__}; pass the plugin registry to load_config")
        chosen = next((variant for gate, variant in self.variants if handle.feature_enabled(gate)), self.factory)
        factory = _resolve(chosen)
        if not callable(factory):
            raise ValueError(f"{chosen!r} is not callable")
        plugin: Plugin = factory(args, handle)
        return plugin


def _resolve(reference: object) -> object:
    if not isinstance(reference, str):
        return reference
    try:
        return resolve_name(reference)
    except (ImportError, AttributeError) as exc:
        raise ValueError(f"cannot import {reference!r}: {exc}") from exc
