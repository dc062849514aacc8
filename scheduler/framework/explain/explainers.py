"""Finds the plugins' explainers and isolates their failures."""

from __future__ import annotations

import logging
from functools import cache
from pkgutil import resolve_name
from typing import TYPE_CHECKING, TypeVar

from msgspec.structs import replace

from scheduler.framework.explain.interface import FilterExplainer
from scheduler.framework.explain.suggestion import Suggestion

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable
    from contextlib import AbstractContextManager

    from scheduler.framework.explain.survey import Survey
    from scheduler.framework.interface import Plugin

log = logging.getLogger(__name__)

E = TypeVar("E")
T = TypeVar("T")


def explainer_of(plugin: Plugin) -> object:
    """Return an instance of the class at the plugin's `explainer_path`, or the plugin if it has none."""
    path = getattr(plugin, "explainer_path", "")
    return _load(path) if path else plugin


@cache
def _load(path: str) -> object:
    return resolve_name(path)()


def filter_explainers(survey: Survey, kind: type[E]) -> dict[str, E]:
    """Return the PreFilter and Filter plugins' explainers of one kind, by plugin name and in `explain_order`."""
    found = []
    for plugin in {one.name: one for one in (*survey.profile.filter, *survey.profile.pre_filter)}.values():
        with isolated(survey.errors, plugin.name):
            if isinstance(explainer := explainer_of(plugin), kind):
                order = checked(getattr(explainer, "explain_order", FilterExplainer.explain_order), int)
                found.append((order, plugin.name, explainer))
    return {name: explainer for _, name, explainer in sorted(found)}


def collect(survey: Survey, kind: type[E], call: Callable[[E], Iterable[T]]) -> list[T]:
    """Concatenate the results of `call` for the explainers of one kind. One that raises contributes nothing."""
    results: list[T] = []
    for name, explainer in filter_explainers(survey, kind).items():
        with isolated(survey.errors, name):
            results += list(call(explainer))
    return results


def checked(value: T, kind: type) -> T:
    """Return a value that an explainer supplied. Raises TypeError if it has another type."""
    if not isinstance(value, kind):
        raise TypeError(f"got {type(value).__name__}, expected {kind.__name__}")
    return value


def attributed(suggestion: Suggestion, plugin: str) -> Suggestion:
    """Return a plugin's suggestion with its source set. Raises TypeError if it could not be sorted or encoded."""
    checked(checked(suggestion, Suggestion).cost, int)
    for text in (suggestion.kind, *suggestion.details, *suggestion.details.values()):
        checked(text, str)
    commands = tuple(suggestion.kubectl)
    if not all(isinstance(one, tuple | list) and all(isinstance(text, str) for text in one) for one in commands):
        raise TypeError("kubectl must be a list of commands, each a list of strings")
    sources = frozenset((plugin,))
    return replace(suggestion, kubectl=commands, sources=sources, solves=frozenset(suggestion.solves) or sources)


def isolated(errors: dict[str, str], *plugins: str) -> AbstractContextManager[None, bool]:
    """Return a context that records an exception in `errors` and suppresses it, unless no plugin is given."""
    return _Isolation(errors, " or ".join(sorted(plugins)))


class _Isolation:
    def __init__(self, errors: dict[str, str], name: str) -> None:
        self._errors, self._name = errors, name

    def __enter__(self) -> None:
        return None

    def __exit__(self, _kind: object, exc: BaseException | None, _traceback: object) -> bool:
        if not self._name or not isinstance(exc, Exception):
            return False
        if self._name not in self._errors:
            self._errors[self._name] = f"the explainer of {self._name} failed: {type(exc).__name__}: {exc}"
            log.debug("The explainer of %s failed", self._name, exc_info=exc)
        return True
