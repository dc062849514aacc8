"""Device counts for scoring."""

import numpy as np

from scheduler.devices.state import devices_of
from scheduler.devices.totals import class_totals
from tests.fakes.devices import allocated, claim, cluster_with, device_class, gpu, gpus, model_is, resource_slice


def test_matching_devices_are_counted_and_a_failing_selector_gives_none():
    slices = resource_slice("a", [*gpus(3), gpu("small", "l4")]), resource_slice("b", [*gpus(1), {"name": "bare"}])
    cluster = cluster_with(*slices, claim("old", status=allocated("a", "gpu-0", "small")), nodes="abc")
    totals = class_totals(devices_of(cluster), device_class(selectors=model_is("a100")), np.arange(3))
    assert totals.tolist() == [[3, 0, 0], [1, 0, 0]]
