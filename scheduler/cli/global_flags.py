"""Accepts kubectl's common flags before the command, as in `berth -n shop pending`."""

from __future__ import annotations

import argparse
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from collections.abc import Sequence

_SWITCHES: Final = ("-A", "--all-namespaces", "--insecure-skip-tls-verify", "--from-cluster")
_TOP_LEVEL: Final = ("-h", "--help", "--version", "--")


def add_global_flags(parser: argparse.ArgumentParser) -> None:
    """Declare the most common flags for help and completion. The command's own parser reads them."""
    group = parser.add_argument_group("flags that may precede a command that takes them")
    group.add_argument("-n", "--namespace", default=argparse.SUPPRESS, metavar="NAME", help="namespace")
    group.add_argument("--context", default=argparse.SUPPRESS, metavar="NAME", help="kubeconfig context")
    group.add_argument("--kubeconfig", default=argparse.SUPPRESS, metavar="FILE", help="kubeconfig file")


def command_first(arguments: Sequence[str], commands: Sequence[str]) -> list[str]:
    """Move the command ahead of the flags that precede it. An unknown flag is assumed to take a value."""
    index = 0
    while index < len(arguments) and (flag := arguments[index]).startswith("-") and flag not in _TOP_LEVEL:
        has_value = "=" in flag or (not flag.startswith("--") and len(flag) > 2)
        index += 1 if has_value or flag in _SWITCHES else 2
    if index < len(arguments) and arguments[index] in commands:
        return [arguments[index], *arguments[:index], *arguments[index + 1 :]]
    return list(arguments)
