"""The flags that select the emulated Kubernetes release and its feature gates, for commands that decide locally."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.cli.errors import warn
from scheduler.config.flags import emulated_release, pinned_release
from scheduler.version import RELEASES, Release, emulated_for, release_text

if TYPE_CHECKING:
    import argparse

    from scheduler.config.features import FeatureGates


def add_gate_flags(
    group: argparse._ActionsContainer, gates_help: str = "as in kube-scheduler", default: str = "the cluster's"
) -> None:
    """Add --feature-gates and --emulated-version. `default` describes the release that applies without the latter."""
    group.add_argument("--feature-gates", action="append", default=[], metavar="A=true,B=false", help=gates_help)
    group.add_argument(
        "--emulated-version",
        type=emulated_release,
        metavar="VERSION",
        help=f"decide as kube-scheduler {' or '.join(map(release_text, RELEASES))} does (default: {default})",
    )


def read_gates(flags: argparse.Namespace, of_input: Release = ()) -> FeatureGates:
    """Return the gates for --emulated-version or else for the input's release, and print their warnings.

    Raises FeatureGateError.
    """
    from scheduler.assembly.configuration import supported_gates

    gates, warnings = supported_gates(flags.feature_gates or (), emulated_for(of_input, pinned_release(flags)))
    for warning in warnings:
        warn(warning)
    return gates
