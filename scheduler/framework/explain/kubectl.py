"""Builds and quotes the kubectl commands that apply suggestions."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterable, Sequence

Command = Sequence[str]
"""The arguments after `kubectl`, unquoted. An empty command stands for one that cannot be written safely."""


def command(*operands: str, flags: Sequence[str] = ()) -> Command:
    """Return a command, or an empty one if kubectl would read an operand as a flag."""
    return () if any(text.startswith("-") for text in operands) else (*operands, *flags)


def patch(resource: str, name: str, body: object, *, namespace: str = "") -> Command:
    """Return the command that patches an object: with a JSON patch if `body` is a list, else with a merge patch."""
    scope = ("-n", namespace) if namespace else ()
    kind = "json" if isinstance(body, list) else "merge"
    text = json.dumps(body, separators=(",", ":"))
    return command("patch", resource, name, flags=(*scope, f"--type={kind}", "-p", text))


def combined(changes: Iterable[Sequence[Command]]) -> tuple[Command, ...]:
    """Return the commands of several changes, or none unless every change has some."""
    parts = list(changes)
    return tuple(one for part in parts for one in part) if all(parts) else ()


def shell_lines(commands: Sequence[Command]) -> tuple[str, ...]:
    """Quote commands for a POSIX shell. Return none if any is empty or has a control character."""
    lines = tuple(shlex.join(("kubectl", *one)) for one in commands)
    return lines if all(commands) and all(map(str.isprintable, lines)) else ()
