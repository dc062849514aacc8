"""Sets of devices as bit masks. Bit i stands for the i-th device in the order in which the search tries them."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator


def mask_of(flags: Iterable[object]) -> int:
    """Return the mask that has a bit for each true flag."""
    return sum([1 << index for index, flag in enumerate(flags) if flag])


def union_of(masks: Iterable[int]) -> int:
    """Return the bits that any of the masks has."""
    union = 0
    for mask in masks:
        union |= mask
    return union


def indices(mask: int) -> Iterator[int]:
    """Yield the indices of a mask's bits, the lowest first."""
    while mask:
        bit = mask & -mask
        mask ^= bit
        yield bit.bit_length() - 1
