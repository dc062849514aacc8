"""Validates a parsed scheduler.conf.

What Volcano rejects, or implements and Berth does not, is an error. What Volcano ignores is dropped with a warning.
"""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING, Any, Final

from scheduler.config.errors import ConfigError, child, invalid, plain, required, show_value
from scheduler.config.volcano import catalog, vendors
from scheduler.config.volcano.metrics import decode_metrics
from scheduler.config.volcano.reader import Reader, with_hint
from scheduler.config.volcano.strategy import decode_strategy
from scheduler.config.volcano.types import Arguments, PluginOption, Switch, VolcanoConf, as_bool

if TYPE_CHECKING:
    from collections.abc import Collection, Iterator, Mapping

_ENTRY_KEYS: Final = ("name", "arguments")
_BUILT_IN: Final = (*catalog.PLUGINS, *catalog.UNSUPPORTED_PLUGINS)
_ACTIONS_FORMAT: Final = 'expected a comma-separated string such as "enqueue, allocate, backfill"'


def decode_conf(document: Any, source: str) -> VolcanoConf:
    """Build the conf from its parsed YAML. Raises ConfigError with every error."""
    if not isinstance(document, dict):
        raise ConfigError(source, [plain("not a Volcano scheduler.conf: expected the keys actions and tiers")])
    decoder = _Decoder()
    fields = decoder.mapping(document, "", ("actions", "tiers", "configurations", "metrics"))
    actions = decoder.actions(fields.get("actions"))
    tiers = decoder.tiers(fields.get("tiers"))
    configurations = decoder.configurations(fields.get("configurations"), actions)
    metrics = None
    if any(option.name == catalog.USAGE for tier in tiers for option in tier):
        metrics = decode_metrics(decoder, fields.get("metrics"))
    elif fields.get("metrics"):
        decoder.ignore("metrics", "only the usage plugin reads it")
    if decoder.errors:
        raise ConfigError(source, decoder.errors)
    warnings = tuple(f"{source}: {text}" for text in decoder.warnings)
    return VolcanoConf(actions, tiers, configurations, warnings, tuple(dict.fromkeys(decoder.vendor_plugins)), metrics)


class _Decoder(Reader):
    """Decodes the actions, tiers and configurations of one file."""

    def __init__(self) -> None:
        super().__init__()
        self.vendor_plugins: list[str] = []

    def actions(self, value: Any) -> tuple[str, ...]:
        if not isinstance(value, str):
            error = invalid("actions", value, _ACTIONS_FORMAT) if value else required("actions", _ACTIONS_FORMAT)
            self.errors.append(error)
            return ()
        names = tuple(name.strip() for name in value.split(","))
        for name in names:
            if name in catalog.UNSUPPORTED_ACTIONS:
                self.unsupported("actions", f'action "{name}"')
            elif name not in catalog.ACTIONS:
                self.errors.append(plain(with_hint(f'unknown action "{name}"', name, catalog.ACTIONS), "actions"))
        return names

    def tiers(self, value: Any) -> tuple[tuple[PluginOption, ...], ...]:
        tiers = [
            list(self._plugins(tier.get("plugins"), f"{path}.plugins"))
            for path, tier in self._entries(value, "tiers", ("plugins",))
        ]
        # Volcano keeps one instance per name, so every entry of a repeated plugin runs with the last arguments.
        last = {option.name: option.arguments for tier in tiers for _, option in tier}
        for tier in tiers:
            for path, option in tier:
                if option.arguments != last[option.name]:
                    self.ignore(f"{path}.arguments", f'the arguments of the last "{option.name}" entry apply')
        return tuple(tuple(replace(option, arguments=last[option.name]) for _, option in tier) for tier in tiers)

    def configurations(self, value: Any, actions: Collection[str]) -> dict[str, Arguments]:
        result: dict[str, Arguments] = {}
        for path, entry in self._entries(value, "configurations", _ENTRY_KEYS):
            name = self._name(entry, path)
            if name in result:
                self.ignore(path, f'the first "{name}" entry applies')
            elif name not in actions:
                self.ignore(path, with_hint(f'"{name}" is not in actions', name, actions))
            elif name in catalog.ACTIONS:
                result[name] = self._arguments(name, entry.get("arguments"), f"{path}.arguments")
        return result

    def _entries(self, value: Any, path: str, known: Collection[str]) -> Iterator[tuple[str, dict[str, Any]]]:
        """Yield the path and the known fields of each mapping in a list."""
        if isinstance(value, list):
            for index, item in enumerate(value):
                yield f"{path}[{index}]", self.mapping(item, f"{path}[{index}]", known)
        elif value is not None:
            self.errors.append(invalid(path, value, "expected a list"))

    def _name(self, entry: Mapping[str, Any], path: str) -> str:
        name = entry.get("name") or ""
        if not isinstance(name, str):
            self.errors.append(invalid(f"{path}.name", name, "expected a string"))
        return str(name)

    def _plugins(self, value: Any, list_path: str) -> Iterator[tuple[str, PluginOption]]:
        for path, entry in self._entries(value, list_path, (*_ENTRY_KEYS, *Switch)):
            name = self._name(entry, path)
            name = catalog.ALIASES.get(name, name)
            if name in catalog.PLUGINS:
                arguments = self._arguments(name, entry.get("arguments"), f"{path}.arguments")
                if name == "deviceshare" and not arguments.get_bool("deviceshare.VGPUEnable", default=False):
                    self.ignore(path, "deviceshare needs the argument deviceshare.VGPUEnable: true")
                yield path, PluginOption(name, self._switches(name, entry, path), arguments)
            elif name in catalog.UNSUPPORTED_PLUGINS:
                self.unsupported(path, f'plugin "{name}"')
            elif vendors.is_device_plugin(name):
                self.vendor_plugins.append(name)
                self.ignore(path, f'Berth cannot run the vendor plugin "{name}", and only counts its devices')
            else:
                self.ignore(path, with_hint(f'Volcano has no built-in plugin "{name}"', name, _BUILT_IN))

    def _switches(self, name: str, entry: Mapping[str, Any], path: str) -> dict[str, bool]:
        switches = {key: value for key, value in entry.items() if key not in _ENTRY_KEYS and value is not None}
        for key, value in switches.items():
            if not isinstance(value, bool):
                self.errors.append(invalid(child(path, key), value, "expected true or false, without quotes"))
        self._check_supported(name, switches, path)
        return switches

    def _arguments(self, name: str, value: Any, path: str) -> Arguments:
        if name == catalog.RESOURCE_STRATEGY:
            return decode_strategy(self, value, path)
        types = catalog.argument_types(name, Arguments(value if isinstance(value, dict) else None))
        accepted = self._accepted(value, path, types)
        self._check_supported(name, accepted, path)
        return Arguments(accepted)

    def _accepted(self, value: Any, path: str, types: Mapping[str, catalog.ArgumentType]) -> dict[str, Any]:
        accepted = {}
        for key, item in self.mapping(value, path, types).items():
            kind = types[key]
            if kind.accepts(item):
                accepted[key] = self._accepted(item, child(path, key), kind.fields) if kind.fields else item
            else:
                shown = item if isinstance(item, float) else show_value(item)
                self.ignore(child(path, key), f"{shown} is not {kind.description}, so the default applies")
        return accepted

    def _check_supported(self, name: str, options: Mapping[str, Any], path: str) -> None:
        for key, value in options.items():
            is_on = bool(value) if isinstance(value, list) else as_bool(value)
            if is_on and (feature := catalog.UNSUPPORTED_OPTIONS.get((name, key))):
                self.unsupported(child(path, key), feature)
