"""Points suggested kubectl commands at the cluster that the user selected."""

from __future__ import annotations

import shlex
from typing import TYPE_CHECKING, Any, TypeVar, cast

from msgspec.structs import asdict, replace

from scheduler.explain.views import GroupHelp, Help, View

if TYPE_CHECKING:
    import argparse

V = TypeVar("V")


def for_selected_cluster(view: V, flags: argparse.Namespace) -> V:
    """Return a view whose commands repeat --kubeconfig and --context. Without them, they could edit another cluster."""
    selection = [f"--{name}={value}" for name in ("kubeconfig", "context") if (value := getattr(flags, name))]
    return cast("V", _with_flags(view, shlex.join(selection))) if selection else view


def _with_flags(value: Any, flags: str) -> Any:
    if isinstance(value, Help | GroupHelp):
        return replace(value, commands=tuple(line.replace(" ", f" {flags} ", 1) for line in value.commands))
    if isinstance(value, View):
        return replace(value, **{name: _with_flags(item, flags) for name, item in asdict(value).items()})
    if isinstance(value, tuple) and value and isinstance(value[0], View):
        return tuple(_with_flags(item, flags) for item in value)
    return value
