"""Formats resource amounts for display, without rounding."""

from __future__ import annotations

from typing import Final

from scheduler.api.resource_names import CPU, EPHEMERAL_STORAGE, MEMORY, is_huge_pages

_BYTE_UNITS: Final = (
    *((1024**power, suffix) for power, suffix in enumerate(("", "Ki", "Mi", "Gi", "Ti", "Pi"))),
    *((1000**power, suffix) for power, suffix in enumerate(("k", "M", "G", "T", "P"), 1)),
)


def exact_quantity(resource: str, amount: int, *, grouped: bool = False) -> str:
    """Return milli-CPU, bytes or a count in the largest unit that divides it: 150m, 1536Mi, 500M.

    The result is a valid Kubernetes quantity unless `grouped` adds thousands separators.
    """
    size, suffix = 1, ""
    if resource == CPU:
        size, suffix = (1, "m") if amount % 1000 else (1000, "")
    elif amount and (resource in (MEMORY, EPHEMERAL_STORAGE, "storage") or is_huge_pages(resource)):
        size, suffix = max(unit for unit in _BYTE_UNITS if amount % unit[0] == 0)
    return f"{amount // size:{',' if grouped else ''}}{suffix}"
