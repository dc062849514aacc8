"""Reports whether the CEL library can be used. It has no wheel for some platforms, such as those with musl."""

from __future__ import annotations

from functools import cache
from importlib import import_module
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    from scheduler.api.devices import DeviceClass, ResourceClaim

_PACKAGE: Final = "cel_expr_python"
_REMEDY: Final = "install it and restart Berth; where it has no wheel, as with musl, use Berth's image"


@cache
def cel_problem() -> str:
    """Return why device selectors cannot be evaluated and what to do, or "". The first call imports the library."""
    try:
        import_module(f"{_PACKAGE}.cel")
    except ImportError as exc:
        state = "is not installed" if exc.name == _PACKAGE else f"cannot be loaded ({exc})"
        return f"device selectors need the Python package cel-expr-python, which {state}: {_REMEDY}"
    return ""


def selector_problem(claims: Iterable[ResourceClaim], class_named: Callable[[str], DeviceClass | None]) -> str:
    """Return `cel_problem()` if a request of the claims or its class has a selector, and otherwise ""."""
    for request in (each for claim in claims for each in claim.spec.devices.requests):
        for spec in filter(None, (request.exactly, *request.first_available)):
            device_class = class_named(spec.device_class_name)
            if spec.selectors or (device_class is not None and device_class.spec.selectors):
                return cel_problem()
    return ""
