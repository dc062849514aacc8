"""The command-line flags that enable a Volcano profile."""

from __future__ import annotations

import argparse
from typing import Final

from scheduler.config.flags import go_bool

AUTO: Final = "auto"


def add_volcano_flags(parser: argparse.ArgumentParser) -> None:
    """Add the flags that `berth run` and `berth config` share."""
    group = parser.add_argument_group("Volcano flags (docs/volcano.md in Berth's source repository)")
    group.add_argument(
        "--volcano-conf",
        metavar="FILE",
        help="also schedule PodGroups and Queues, with this Volcano scheduler.conf or its ConfigMap",
    )
    group.add_argument(
        "--volcano-scheduler-name",
        metavar="NAME",
        help="the schedulerName of those pods; choose another while Volcano's scheduler runs (default volcano)",
    )
    group.add_argument(
        "--volcano-operator",
        type=_operator_mode,
        nargs="?",
        const="true",
        metavar="auto|true|false",
        help="create PodGroups for bare pods and maintain queue status; auto: unless Volcano is installed "
        "(default auto)",
    )


def _operator_mode(text: str) -> str:
    try:
        return text if text == AUTO else str(go_bool(text)).lower()
    except argparse.ArgumentTypeError as exc:
        raise argparse.ArgumentTypeError(f"expected auto, true or false, got {text!r}") from exc
