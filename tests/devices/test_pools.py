"""Generations, completeness and validity of pools."""

import pytest

from scheduler.devices.pools import INVALID
from tests.fakes.devices import (
    chosen,
    claim,
    gpu,
    resource_slice,
    searched,
)


def test_only_the_newest_complete_generation_counts():
    old = resource_slice("n", [gpu("old")], name="old")
    assert chosen([old, resource_slice("n", [gpu("new")], generation=2)], claim("c")) == ["new"]
    assert chosen([old, resource_slice("n", [gpu("new")], generation=2, count=2)], claim("c")) is None


@pytest.mark.parametrize(
    ("devices", "detail"),
    [
        ([gpu("a"), gpu("a")], "duplicate device name a"),
        ([gpu("a", consumesCounters=[{"counterSet": "s", "counters": {"c": {"value": "1"}}}])], "counter c not found"),
    ],
)
def test_an_invalid_pool_has_no_devices(devices, detail):
    (view,) = searched([resource_slice("n", devices)]).views
    assert (view.state, view.devices, detail in view.detail) == (INVALID, (), True)
