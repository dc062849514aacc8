"""Flags that select the configuration with which a command evaluates pods locally."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from scheduler.cli.errors import warn

if TYPE_CHECKING:
    import argparse

    from scheduler.config.features import FeatureGates
    from scheduler.config.types import KubeSchedulerConfiguration


class LocalConfig(NamedTuple):
    """The configuration of --config, or None without that flag, and the gates of --feature-gates."""

    config: KubeSchedulerConfiguration | None
    gates: FeatureGates
    source: str


def add_flags(parser: argparse.ArgumentParser) -> None:
    """Add --config and --feature-gates."""
    group = parser.add_argument_group("configuration for a local evaluation")
    group.add_argument(
        "--config", default="", metavar="FILE", help="the KubeSchedulerConfiguration of the pods' scheduler"
    )
    group.add_argument(
        "--feature-gates", action="append", default=[], metavar="A=true,B=false", help="that scheduler's feature gates"
    )


def is_given(flags: argparse.Namespace) -> bool:
    """Return whether --config or --feature-gates was passed."""
    return bool(getattr(flags, "config", "") or getattr(flags, "feature_gates", ()))


def load(flags: argparse.Namespace) -> LocalConfig:
    """Read the flags. Raises ConfigError, FeatureGateError, or ManifestError if the file cannot be read."""
    from scheduler.assembly.configuration import all_plugins, supported_gates
    from scheduler.config.load import load_config
    from scheduler.simulate.inputs.files import read_text

    gates, warnings = supported_gates(flags.feature_gates)
    for warning in warnings:
        warn(warning)
    if not (path := flags.config):
        return LocalConfig(None, gates, "")
    config = load_config(read_text(path), source=path, known_plugins=all_plugins(), feature_gates=gates)
    return LocalConfig(config, gates, path)
