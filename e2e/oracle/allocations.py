"""Puts device allocations in a form in which equal ones compare equal."""

from __future__ import annotations

import re
from fractions import Fraction
from typing import Any

_QUANTITY = re.compile(r"([+-]?[0-9.]+(?:[eE][+-]?[0-9]+)?)([a-zA-Z]*)")
_FACTORS = {
    "": Fraction(1),
    **{suffix: Fraction(1, 1000**power) for power, suffix in enumerate("mun", 1)},
    **{suffix: Fraction(1000**power) for power, suffix in enumerate("kMGTPE", 1)},
    **{f"{prefix}i": Fraction(1024**power) for power, prefix in enumerate("KMGTPE", 1)},
}


def comparable(allocation: dict[str, Any]) -> dict[str, Any]:
    """Return the fields of an AllocationResult, with those of `devices` at the top level and empty ones omitted.

    A share's ID is random, so only its presence is kept. Quantities become exact numbers, and tolerations get the
    default operator.
    """
    fields = {key: value for key, value in allocation.items() if key != "devices"} | allocation.get("devices", {})
    fields["results"] = [_result(result) for result in fields.get("results") or ()]
    fields["nodeSelector"] = _without_empty_lists(fields.get("nodeSelector"))
    return {key: value for key, value in fields.items() if value}


def _without_empty_lists(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: _without_empty_lists(item) for key, item in value.items() if item != []}
    return [_without_empty_lists(item) for item in value] if isinstance(value, list) else value


def _result(result: dict[str, Any]) -> dict[str, Any]:
    found = dict(result)
    if found.get("shareID"):
        found["shareID"] = "<random>"
    if "consumedCapacity" in found:
        found["consumedCapacity"] = {name: _amount(text) for name, text in found["consumedCapacity"].items()}
    if "tolerations" in found:
        found["tolerations"] = [{"operator": "Equal", **toleration} for toleration in found["tolerations"]]
    return found


def _amount(text: str) -> str:
    """Return a quantity as an integer or a fraction. This does not use Berth's parser, which is under test."""
    match = _QUANTITY.fullmatch(text)
    if match is None or match[2] not in _FACTORS:
        return f"not a quantity: {text}"
    return str(Fraction(match[1]) * _FACTORS[match[2]])
