"""Searches for suggestions: single changes first, and pairs only if no single change is enough."""

from __future__ import annotations

from functools import partial
from itertools import combinations
from typing import TYPE_CHECKING, Final

import numpy as np

from scheduler.explain.views import Help
from scheduler.explain.whynot.suggestions import evict, moves, nodes
from scheduler.framework.explain.explainers import attributed, filter_explainers, isolated
from scheduler.framework.explain.interface import FilterExplainer
from scheduler.framework.explain.kubectl import shell_lines
from scheduler.framework.explain.suggestion import Suggestion, both

if TYPE_CHECKING:
    from collections.abc import Callable, Generator, Iterator, Sequence

    from scheduler.explain.whynot.verifier import Verifier
    from scheduler.framework.explain.suggestion import Option
    from scheduler.framework.explain.survey import Survey

    Steps = Generator[None, None, list["Found"]]

_SINGLES: Final = 150
_PAIRS: Final = 60
_PARTS: Final = 24
"""Options, at most, that pairs are made of."""
_FIRST: Final = 3
_BEHIND: Final = 20
"""Options, at most, that let the pod be looked at, and that are tried behind each."""
_PER_KIND: Final = 2
_ONCE: Final = frozenset(("removePods", "raisePriority"))
"""Kinds of which the smallest change is enough."""
_NAMED: Final = 10


class Found:
    """A change that was tried and lets the pod in, on these nodes: `nodes` are those that are there without it."""

    __slots__ = ("change", "nodes", "opens")

    def __init__(self, change: Suggestion, nodes: list[str], opens: int) -> None:
        self.change = change
        self.nodes = nodes
        self.opens = opens

    def help(self) -> Help:
        """Return the suggestion's API view."""
        change = self.change
        return Help(
            kind=change.kind,
            sentence=change.sentence(self.nodes),
            change=change.details,
            opens=self.opens,
            nodes=tuple(self.nodes[:_NAMED]),
            cost=change.cost,
            commands=shell_lines(change.kubectl),
        )


def search(bench: Verifier, shown: int) -> Steps:
    """Return at most `shown` of the cheapest verified changes, yielding after each trial."""
    options: list[Option] = []
    for generator in generators(bench.survey()):
        options += filter(None, generator(bench.survey()))
        yield
    victims: list[evict.Victims] = []
    for node in evict.nodes_to_try(bench.survey()):
        yield
        victims += evict.victims(bench.survey(), node)
    options += evict.options(bench.survey(), victims)
    for one in moves.to_try(bench.pod, victims):
        yield
        if moved := list(moves.options(bench, one)):
            options += moved
            break
    options.sort(key=lambda option: option[0].cost)
    found = yield from _singles(bench, options, shown)
    if all(one.change.kind == "addNode" for one in found):
        found += yield from _pairs(bench, options, shown)
    if not found:
        found += yield from _behind_refusals(bench, options, shown)
    return _best(found, shown)


def generators(survey: Survey) -> list[Callable[[Survey], Iterator[Option]]]:
    """Return the sources of options: each filter's explainer, and new nodes."""
    explainers = filter_explainers(survey, FilterExplainer)
    return [*(partial(_plugin_options, name, explainer) for name, explainer in explainers.items()), nodes.options]


def _plugin_options(name: str, explainer: FilterExplainer, survey: Survey) -> Iterator[Option]:
    options: list[Option] = []
    with isolated(survey.errors, name):
        for item in explainer.suggest(survey):
            alternatives = item if isinstance(item, tuple) else (item,)
            options.append(tuple(attributed(one, name) for one in alternatives))
    return iter(options)


def _singles(verifier: Verifier, options: Sequence[Option], shown: int) -> Steps:
    found: list[Found] = []
    for option in options:
        if verifier.tried >= _SINGLES or len(_best(found, shown)) >= shown:
            break
        one = yield from _tried(verifier, option)
        if one is not None:
            found.append(one)
    return found


def _tried(verifier: Verifier, option: Option) -> Generator[None, None, Found | None]:
    """Try an option's alternatives and merge the successful ones."""
    opened: dict[str, None] = {}
    which: list[Suggestion] = []
    for change in option:
        names: list[str] = []
        with isolated(verifier.errors, *change.sources):
            names = verifier.opened(change)
        yield
        if names:
            which.append(change)
            opened.update(dict.fromkeys(names))
    if not which:
        return None
    first = which[0]
    new = {node.metadata.name for change in which for node in change.new}
    known = sorted(opened.keys() - new)
    with isolated(verifier.errors, *first.sources):
        merged = first if first.merge is None else first.merge(which)
        for plugin in first.sources:
            merged = attributed(merged, plugin)
        merged.sentence(known)  # a plugin's text must fail here, not while the response is built
        return Found(merged, known, len(opened))
    return None


def _pairs(verifier: Verifier, options: Sequence[Option], shown: int) -> Steps:
    """Try pairs of changes that together address every plugin that rejects some node."""
    survey = verifier.survey()
    obstacles = _obstacle_sets(survey)
    parts = [change for option in options if option[0].kind != "addNode" for change in option[:2]][:_PARTS]
    pairs = [
        (one, other)
        for one, other in combinations(parts, 2)
        if _compatible(one, other) and any(plugins <= one.solves | other.solves for plugins in obstacles)
    ]
    pairs.sort(key=lambda pair: pair[0].cost + pair[1].cost)
    yield
    found: list[Found] = []
    for one, other in pairs[:_PAIRS]:
        pair = _try_pair(verifier, one, other)
        yield
        if pair is not None:
            found.append(pair)
            if len(_best(found, shown)) >= shown:
                break
    return found


def _behind_refusals(verifier: Verifier, options: Sequence[Option], shown: int) -> Steps:
    """Pair each fix for a PreFilter rejection with fixes for the rejections that it uncovers."""
    found: list[Found] = []
    for first in [option[0] for option in options][:_FIRST] if verifier.survey().refusal is not None else ():
        behind: list[Option] = []
        with isolated(verifier.errors, *first.sources):
            behind = verifier.behind(first, generators(verifier.survey()))
        yield
        changes = sorted((option[0] for option in behind), key=lambda change: change.cost)
        for other in changes[:_BEHIND]:
            pair = _try_pair(verifier, first, other)
            yield
            if pair is not None:
                found.append(pair)
                if len(_best(found, shown)) >= shown:
                    return found
    return found


def _try_pair(verifier: Verifier, first: Suggestion, second: Suggestion) -> Found | None:
    sources = first.sources | second.sources
    # A plugin that has already failed is the likely cause, so its partner is not blamed.
    with isolated(verifier.errors, *(sources & verifier.errors.keys() or sources)):
        change = both(first, second)
        if opened := verifier.opened(change):
            change.sentence(change.known(opened))
            return Found(change, change.known(opened), len(opened))
    return None


def _obstacle_sets(survey: Survey) -> list[frozenset[str]]:
    """Return the distinct sets of rejecting plugins among nodes with few rejections."""
    if survey.refusal is not None:
        return [frozenset((survey.refusal.plugin,))]
    plugins = list(survey.codes)
    bits = np.zeros(len(survey.live), np.int64)
    for place, name in enumerate(plugins):
        bits |= np.where(survey.codes[name] != 0, np.int64(1) << place, 0)
    rows = survey.live & (survey.obstacles <= 3)
    return [
        frozenset(name for place, name in enumerate(plugins) if value >> place & 1)
        for value in np.unique(bits[rows]).tolist()
    ]


def _compatible(one: Suggestion, other: Suggestion) -> bool:
    """Whether two changes are different things."""
    if one.kind != other.kind:
        return not (one.gone and other.gone)
    return one.details != other.details and not one.nodes and not one.gone and not one.adjusts_amounts


def _best(found: Sequence[Found], shown: int) -> list[Found]:
    """Return the cheapest distinct suggestions, with a limit per kind."""
    kept: list[Found] = []
    seen: set[object] = set()
    for one in sorted(found, key=lambda one: (one.change.cost, -len(one.nodes))):
        change = one.change
        same_kind = sum(1 for other in kept if other.change.kind == change.kind)
        details = change.details.keys() if change.adjusts_amounts else change.details.items()
        key = (frozenset(change.kind.split("+")), tuple(sorted(details)))
        if key in seen or same_kind >= (1 if change.kind in _ONCE else _PER_KIND):
            continue
        seen.add(key)
        kept.append(one)
    return kept[:shown]
