"""Checks placements against an earlier JSON output, for `--expect`."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from scheduler.assembly.errors import ManifestError
from scheduler.config.encoding import EncodingError, to_utf8

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

    from scheduler.simulate.decisions import PodDecision


class _Decision(msgspec.Struct):
    pod: str
    node: str | None = None


class _Output(msgspec.Struct):
    decisions: list[_Decision]


def read_expectation(path: str) -> dict[str, str | None]:
    """Read each pod's node, or None, from the output of `berth simulate -o json`. Raises ManifestError."""
    try:
        with open(path, "rb") as file:
            found = msgspec.json.decode(to_utf8(file.read()), type=_Output)
    except OSError as exc:
        raise ManifestError(f"{path}: {exc.strerror or exc}") from exc
    except (msgspec.DecodeError, EncodingError, RecursionError) as exc:
        raise ManifestError(f"{path}: not the output of `berth simulate -o json`: {exc}") from exc
    return {decision.pod: decision.node for decision in found.decisions}


def differences(expected: Mapping[str, str | None], decisions: Iterable[PodDecision]) -> list[str]:
    """Return a message for each pod that is on an unexpected node, is missing or is new."""
    found = {decision.pod: decision.node for decision in decisions}
    messages = []
    for pod in dict.fromkeys((*expected, *found)):
        if pod not in found:
            messages.append(f"{pod} was expected {_on(expected[pod])}, and is not among the pods to schedule.")
        elif pod not in expected:
            messages.append(f"{pod} was not expected, and is {_on(found[pod])}.")
        elif found[pod] != expected[pod]:
            messages.append(f"{pod} was expected {_on(expected[pod])}, and is {_on(found[pod])}.")
    return messages


def _on(node: str | None) -> str:
    return f"on {node}" if node else "on no node"
