"""The compiled formulas in plain Python, as a reference."""

from __future__ import annotations

from typing import Any

from scheduler.api.int64 import wrap64


def lacks(table: Any, row: int, indices: list[int], amounts: list[int]) -> int:
    """Return the shortage code of a row."""
    allocatable, requested, _, allowed, pods = table
    code = int(pods[row] >= allowed[row])
    for bit, (index, amount) in enumerate(zip(indices, amounts, strict=True)):
        there = int(allocatable[index, row])
        if wrap64(there - int(requested[index, row])) < amount:
            code |= 4 << bit | (2 if there < amount else 0)
    return code


def score(
    table: Any, row: int, kind: str, indices: list[int], amounts: list[int], weights: list[int], nonzero: bool
) -> int | None:
    """Return the score of a row with Go's arithmetic; None if a number is not exact as a double."""
    allocatable, requested, defaults, *_ = table
    has = [int(allocatable[index, row]) for index in indices]
    before = [int((defaults if nonzero and index < 2 else requested)[index, row]) for index in indices]
    after = [there + amount for there, amount in zip(before, amounts, strict=True)]
    if not all(0 <= amount < 1 << 53 for amount in (*has, *before, *after)):
        return None
    if kind == "balance":

        def balance(used: list[int]) -> int:
            if not all(has):
                return 100
            first, second = (min(float(part) / float(whole), 1.0) for part, whole in zip(used, has, strict=True))
            return int((1 - abs((first - second) / 2)) * 100)

        return 50 + (50 + balance(after) - balance(before)) // 2
    total = weight = 0
    for whole, used, share in zip(has, after, weights, strict=True):
        if whole:
            part = max(whole - used, 0) if kind == "least" else min(whole, used)
            total += part * 100 // whole * share
            weight += share
    return total // (weight or 1)
