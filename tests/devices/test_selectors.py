"""The cache of selector results."""

import msgspec
import pytest

from scheduler.api.devices import Device
from scheduler.devices.selectors import SelectorCache, SelectorError
from tests.fakes.devices import DRIVER, gpu

MODEL = f'device.attributes["{DRIVER}"].model == "a100"'


def matches(cache, expression, device, driver=DRIVER):
    return cache.matches(expression, driver, msgspec.convert(device, Device), lambda: None)


def test_devices_that_differ_only_in_attributes_that_are_not_read_share_one_evaluation():
    cache = SelectorCache()
    devices = [gpu("a", numa=1), gpu("b", numa=2), gpu("c", "l4")]
    assert ([matches(cache, MODEL, each) for each in devices], cache.evaluations) == ([True, True, False], 2)


def test_errors_are_cached_by_driver():
    cache = SelectorCache()
    assert matches(cache, MODEL, gpu("a"))
    for _ in range(2):
        with pytest.raises(SelectorError, match="no such key: model"):
            matches(cache, MODEL, gpu("a"), driver="other.example.com")
    assert cache.evaluations == 2
