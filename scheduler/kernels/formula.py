"""Compiled resource formulas. Their Python fallbacks are in the plugins that use them."""

from __future__ import annotations

from typing import TYPE_CHECKING, Literal

from scheduler.kernels.compiled import compiled

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.kernels._compiled import Formula

Kind = Literal["room", "least", "most", "balance"]
"""The value that a formula computes from resource amounts.

- `room`: the filter code: 1 for too many pods, 4 if the first resource is insufficient, 8 for the second, and so on; 2
  if a request exceeds the node's allocatable amount.
- `least`, `most`: the weighted mean of the free or used percentages.
- `balance`: for two resources, 75 if the gap between their utilizations is unchanged, up to 100 if it narrows.
"""


def formula(
    kind: Kind, indices: Sequence[int], amounts: Sequence[int], *, weights: Sequence[int] = (), nonzero: bool = False
) -> Formula | None:
    """Return the compiled formula for `amounts` of the resources at `indices`, or None if it is unavailable.

    `nonzero` applies defaults to missing CPU and memory requests.
    """
    if compiled is None:
        return None
    try:
        made: Formula = compiled.Formula(kind, indices, amounts, weights or [1] * len(amounts), nonzero)
    except (OverflowError, ValueError):  # too many resources, or amounts out of range
        return None
    return made
