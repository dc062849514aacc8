"""How the devices of a class are counted for scoring."""

import numpy as np
import pytest

from scheduler.devices.state import devices_of
from scheduler.devices.totals import class_totals
from tests.builders import node, state
from tests.fakes.devices import device_class, gpu, resource_slice, selectors


@pytest.mark.parametrize(
    ("expression", "total"), [("device.allowMultipleAllocations", 0), ("!device.allowMultipleAllocations", 2)]
)
def test_selectors_see_no_device_as_shareable(expression, total):
    cluster = state([node("n")])
    cluster.set_object("ResourceSlice", resource_slice("n", [gpu("a"), gpu("b", allowMultipleAllocations=True)]))
    found = class_totals(devices_of(cluster), device_class(selectors=selectors(expression)), np.array([0]))
    assert found.tolist() == [[total], [0]]
