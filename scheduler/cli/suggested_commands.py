"""Points suggested kubectl commands at the cluster that the user selected."""

from __future__ import annotations

import shlex
from typing import TYPE_CHECKING, Any, TypeVar, cast

from msgspec.structs import asdict, replace

from scheduler.explain.views import GroupHelp, Help, View

if TYPE_CHECKING:
    import argparse
    from collections.abc import Sequence

V = TypeVar("V")


def for_selected_cluster(view: V, flags: argparse.Namespace) -> V:
    """Return a view whose commands repeat --kubeconfig and --context. Without them, they could edit another cluster."""
    return cast("V", _with_flags(view, flags)) if flags.kubeconfig or flags.context else view


def lines_for_selected_cluster(lines: Sequence[str], flags: argparse.Namespace) -> tuple[str, ...]:
    """Return kubectl command lines that repeat --kubeconfig and --context."""
    selection = [f"--{name}={value}" for name in ("kubeconfig", "context") if (value := getattr(flags, name))]
    return tuple(line.replace(" ", f" {shlex.join(selection)} ", 1) if selection else line for line in lines)


def _with_flags(value: Any, flags: argparse.Namespace) -> Any:
    if isinstance(value, Help | GroupHelp):
        return replace(value, commands=lines_for_selected_cluster(value.commands, flags))
    if isinstance(value, View):
        return replace(value, **{name: _with_flags(item, flags) for name, item in asdict(value).items()})
    if isinstance(value, tuple) and value and isinstance(value[0], View):
        return tuple(_with_flags(item, flags) for item in value)
    return value
