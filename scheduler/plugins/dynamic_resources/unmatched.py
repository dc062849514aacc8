"""Shows the values that devices have of the fields read by a selector that matches none of them."""

from __future__ import annotations

import json
import re
from collections import Counter, defaultdict
from contextlib import suppress
from typing import TYPE_CHECKING, Final

from msgspec.structs import astuple

from scheduler.devices.requests import Cause, expression_of
from scheduler.devices.selectors import SelectorError
from scheduler.devices.state import devices_of
from scheduler.framework.explain.wording import by_frequency
from scheduler.plugins.dynamic_resources.analysis import extra_budget, shortages
from scheduler.plugins.dynamic_resources.budget import SearchTimeoutError
from scheduler.plugins.dynamic_resources.kinds import SLICES
from scheduler.plugins.dynamic_resources.wording import shortened

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from scheduler.api.devices import Device, DeviceSelector
    from scheduler.framework.explain.survey import Survey

_MAX_SELECTORS: Final = 4
_MAX_FIELDS: Final = 4


def unmatched_selectors(survey: Survey) -> Iterator[str]:
    """Yield a sentence for each selector of a failing request, or of its class, that no device matches."""
    rejecting = {
        (shortfall.request.position, rejection): shortfall.request
        for shortage in shortages(survey)
        for shortfall in shortage.shortfalls
        for rejection in shortfall.rejected.values()
        if rejection.cause in (Cause.SELECTOR, Cause.CLASS_SELECTOR) and isinstance(rejection.subject, int)
    }
    checks: dict[tuple[str, DeviceSelector], Sequence[DeviceSelector]] = {}
    for (_, (cause, index)), request in rejecting.items():
        of_class, name = request.device_class.spec.selectors, request.spec.device_class_name
        if cause is Cause.SELECTOR:
            checks[f"No device of class {name} matches the selector", request.spec.selectors[int(index)]] = of_class
        else:
            checks[f"No device matches class {name} with its selector", of_class[int(index)]] = of_class[: int(index)]
    with suppress(SearchTimeoutError):
        for (start, selector), scope in list(checks.items())[:_MAX_SELECTORS]:
            if (values := _values(survey, selector, scope)) is not None:
                yield "; ".join([f"{start} {shortened(expression_of(selector))}", *values])


def _values(survey: Survey, selector: DeviceSelector, scope: Sequence[DeviceSelector]) -> list[str] | None:
    """Describe the fields that a selector names, on the devices that match `scope`. None if one of them matches it."""
    cache, tick = devices_of(survey.state).selectors, extra_budget(survey).tick

    def matches(one: DeviceSelector, driver: str, device: Device) -> bool:
        try:
            return cache.matches(expression_of(one), driver, device, tick)
        except SelectorError:
            return False

    words = set(re.findall(r"\w+", expression_of(selector)))
    values: dict[str, Counter[str]] = defaultdict(Counter)
    for each in survey.state.objects.all(SLICES.key):
        tick()
        driver = each.spec.driver
        for device in each.spec.devices:
            if not all(matches(one, driver, device) for one in scope):
                continue
            if matches(selector, driver, device):
                return None
            for name, value in _fields(driver, device, words):
                values[name][value] += 1
    return [f"{name} is {by_frequency(values[name], 'device')}" for name in sorted(values)[:_MAX_FIELDS]]


def _fields(driver: str, device: Device, words: set[str]) -> Iterator[tuple[str, str]]:
    """Yield the device's driver, attributes and capacities whose names are among the words, with their values."""
    if "driver" in words:
        yield "driver", f'"{driver}"'
    for name, attribute in device.attributes.items():
        if name.rpartition("/")[2] in words:
            value = next((one for one in astuple(attribute) if one is not None), None)
            yield name, json.dumps(value, ensure_ascii=False, default=str)
    for name, capacity in device.capacity.items():
        if name.rpartition("/")[2] in words:
            yield name, str(capacity.value)
