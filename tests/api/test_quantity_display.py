"""Displayed quantities are exact."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from scheduler.api.quantity import milli_value, value
from scheduler.api.quantity_display import exact_quantity


@pytest.mark.parametrize(
    ("resource", "amount", "text"),
    [
        ("cpu", 150, "150m"),
        ("cpu", 2000, "2"),
        ("memory", 0, "0"),
        ("memory", 3 * 2**29, "1,536Mi"),
        ("memory", 500 * 10**6, "500M"),
        ("memory", 2**30 + 1, "1,073,741,825"),
        ("hugepages-2Mi", -(2**21), "-2Mi"),
        ("pods", 1024, "1,024"),
    ],
)
def test_uses_the_largest_exact_unit(resource: str, amount: int, text: str) -> None:
    assert exact_quantity(resource, amount, grouped=True) == text


@given(st.integers(1, 10**6), st.sampled_from([1, 1000, 1024, 10**6, 2**20, 2**30]))
def test_parses_back_to_the_same_amount(number: int, unit: int) -> None:
    amount = number * unit
    assert value(exact_quantity("memory", amount)) == amount
    assert milli_value(exact_quantity("cpu", amount)) == amount
    assert exact_quantity("memory", -amount) == "-" + exact_quantity("memory", amount)
