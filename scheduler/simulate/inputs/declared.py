"""Adds the kinds that plugins declare to a simulation's input."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from scheduler.api.kinds import built_in
from scheduler.assembly.configuration import check_plugins
from scheduler.assembly.declarations import STANDARD, watched_kinds

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

    from scheduler.api.kinds import Kind
    from scheduler.config.features import FeatureGates
    from scheduler.config.types import KubeSchedulerConfiguration
    from scheduler.framework.handle import Factory
    from scheduler.framework.runtime.profile import Profile

DEVICE_KINDS: Final = built_in("ResourceSlice", "DeviceTaintRule", "ResourceClaimTemplate", "ResourceClaim")
"""Like the standard kinds, these are part of every input, whichever plugins are enabled."""


def extra_kinds(
    configs: Iterable[tuple[KubeSchedulerConfiguration, str]], registry: Mapping[str, Factory], gates: FeatureGates
) -> list[Kind[Any]]:
    """Return the non-standard kinds that the (configuration, source) pairs watch, each once. Raises ConfigError."""
    return nonstandard_kinds(
        profile
        for config, source in configs
        for profile in check_plugins(config, gates=gates, registry=registry, source=source)
    )


def nonstandard_kinds(profiles: Iterable[Profile]) -> list[Kind[Any]]:
    """Return the kinds that the profiles watch and that are not part of every input, each once."""
    standard = {kind.key for kind in (*STANDARD, *DEVICE_KINDS)}
    found: dict[object, Kind[Any]] = {}
    for kind in watched_kinds(profiles):
        if kind.key not in standard and ((kind.key, kind.only) not in found or not kind.optional):
            found[kind.key, kind.only] = kind
    return list(found.values())


def declared_name(kind: Kind[Any]) -> str:
    """Return a kind's name in snapshots and findings, followed by that of its object if only one is read."""
    return f"{kind} {'/'.join(kind.only)}" if kind.only else str(kind)
