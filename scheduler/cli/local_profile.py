"""Flags that select the configuration with which a command evaluates pods locally."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from scheduler.cli.gates import add_gate_flags, read_gates
from scheduler.config.flags import pinned_release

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
    """Add --config, --feature-gates and --emulated-version."""
    group = parser.add_argument_group("configuration for a local evaluation")
    group.add_argument(
        "--config", default="", metavar="FILE", help="the KubeSchedulerConfiguration of the pods' scheduler"
    )
    add_gate_flags(group, "that scheduler's feature gates")


def is_given(flags: argparse.Namespace) -> bool:
    """Return whether one of those flags was passed."""
    return bool(getattr(flags, "config", "") or getattr(flags, "feature_gates", ()) or pinned_release(flags))


def load(flags: argparse.Namespace) -> LocalConfig:
    """Read the flags. Raises ConfigError, FeatureGateError, or ManifestError if the file cannot be read."""
    from scheduler.assembly.configuration import all_plugins
    from scheduler.config.load import load_config
    from scheduler.simulate.inputs.files import read_text

    gates = read_gates(flags)
    if not (path := flags.config):
        return LocalConfig(None, gates, "")
    config = load_config(read_text(path), source=path, known_plugins=all_plugins(), feature_gates=gates)
    return LocalConfig(config, gates, path)
