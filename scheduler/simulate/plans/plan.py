"""The results of planning, as they appear in JSON."""

from __future__ import annotations

from typing import Final

import msgspec

RUNS: Final = 5
"""The least number of consecutive simulations, with different ties, in which a plan must hold."""


class Move(msgspec.Struct, frozen=True):
    """An evicted pod, and the node that its replacement got in one simulation."""

    pod: str
    to: str


class Step(msgspec.Struct, frozen=True):
    """The evictions from one node."""

    node: str
    moves: tuple[Move, ...]


class Plan(msgspec.Struct, frozen=True, rename="camel", kw_only=True):
    """Steps that held in each of `runs` simulations, and the shell commands that perform them.

    `stays` has the reason for each node that is not emptied. `undo` uncordons the nodes that `commands` cordon.
    A consolidation makes no claim about the minimum, and leaves `proven_minimum` out.
    """

    summary: str
    moves: int = 0
    proven_minimum: bool | msgspec.UnsetType = False
    steps: tuple[Step, ...] = ()
    runs: int = 0
    already_empty: tuple[str, ...] = ()
    stays: dict[str, str] = {}
    commands: tuple[str, ...] = ()
    undo: tuple[str, ...] = ()
