"""Evaluates CEL selectors, once for each distinct set of device attributes."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.devices.cel_library import cel_problem

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable, Iterable

    from scheduler.api.devices import Device
    from scheduler.devices.cel import Selector

_MAX_EXPRESSIONS: Final = 1024
_MAX_RESULTS: Final = 1 << 16


class SelectorError(Exception):
    """An expression does not compile, or (if `at_runtime`) failed on a device."""

    def __init__(self, message: str, *, at_runtime: bool) -> None:
        super().__init__(message)
        self.at_runtime = at_runtime


class SelectorCache:
    """Compiled expressions and their results. Errors are cached as their text. `evaluations` counts the misses."""

    def __init__(self) -> None:
        self._compiled: dict[str, Selector | str] = {}
        self._results: dict[Hashable, bool | str] = {}
        self.evaluations = 0

    def matches(self, expression: str, driver: str, device: Device, on_miss: Callable[[], None]) -> bool:
        """Return whether a device matches. `on_miss` is called before each slow step. Raises SelectorError."""
        selector = self._compiled.get(expression) or self._compile(expression, on_miss)
        if isinstance(selector, str):
            raise SelectorError(selector, at_runtime=False)
        key = expression, driver, _inputs(device, selector.reads)
        result = self._results.get(key)
        if result is None:
            on_miss()
            if len(self._results) >= _MAX_RESULTS:
                self._results.clear()
            self.evaluations += 1
            result = self._results[key] = _evaluate(selector, driver, device)
        if isinstance(result, str):
            raise SelectorError(result, at_runtime=True)
        return result

    def reads(self, expressions: Iterable[str], on_miss: Callable[[], None]) -> frozenset[str] | None:
        """Return the unqualified names of the attributes and capacities that expressions read, or None for any."""
        names = frozenset[str]()
        for expression in expressions:
            selector = self._compiled.get(expression) or self._compile(expression, on_miss)
            if not isinstance(selector, str):
                if selector.reads is None:
                    return None
                names |= selector.reads
        return names

    def _compile(self, expression: str, on_miss: Callable[[], None]) -> Selector | str:
        on_miss()
        if len(self._compiled) >= _MAX_EXPRESSIONS:
            self._compiled.clear()
        selector = self._compiled[expression] = _compile(expression)
        return selector


def _inputs(device: Device, reads: frozenset[str] | None) -> Hashable:
    """Return the part of a device that an expression reads, so that a serial number does not make it distinct."""
    fields = (*device.attributes.items(), *device.capacity.items())
    if reads is not None:
        fields = tuple([field for field in fields if field[0].rpartition("/")[2] in reads]) if reads else ()
    return fields, device.allow_multiple_allocations


def _compile(expression: str) -> Selector | str:
    if problem := cel_problem():
        return problem
    from scheduler.devices import cel  # The library is large, and most clusters have no selector.

    try:
        return cel.compile_selector(expression)
    except cel.CompileError as exc:
        return str(exc)


def _evaluate(selector: Selector, driver: str, device: Device) -> bool | str:
    from scheduler.devices import cel

    try:
        return selector.matches(driver, device)
    except cel.EvaluationError as exc:
        return str(exc)
