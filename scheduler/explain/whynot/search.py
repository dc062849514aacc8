"""Searches for suggestions: single changes first, and pairs only if no single change is enough."""

from __future__ import annotations

from functools import partial
from itertools import combinations
from typing import TYPE_CHECKING, Final

import numpy as np
from msgspec.structs import replace

from scheduler.explain.views import Help, HelpPart
from scheduler.explain.whynot.suggestions import daemons, evict, moves, nodes, rollouts
from scheduler.framework.explain.explainers import attributed, filter_explainers, isolated
from scheduler.framework.explain.interface import FilterExplainer
from scheduler.framework.explain.kubectl import shell_lines
from scheduler.framework.explain.removal import REMOVALS
from scheduler.framework.explain.suggestion import Suggestion, both
from scheduler.framework.explain.wording import nothing

if TYPE_CHECKING:
    from collections.abc import Callable, Generator, Iterator, Sequence

    from scheduler.explain.whynot.verifier import Verifier
    from scheduler.framework.explain.suggestion import Option
    from scheduler.framework.explain.survey import Survey

    Steps = Generator[None, None, list["Found"]]

_MAX_SINGLES: Final = 150
_MAX_PAIRS: Final = 60
_MAX_PAIR_PARTS: Final = 24
"""The maximum number of changes that are combined into pairs."""
_MAX_PRE_FILTER_FIXES: Final = 3
_MAX_FOLLOW_UPS: Final = 20
"""The maximum number of follow-up changes tried after each fix for a PreFilter rejection."""
_MAX_PER_KIND: Final = 2
_LISTED_ONCE: Final = frozenset(("raisePriority", "createClaim"))
"""The kinds for which only the cheapest suggestion is listed."""
_MAX_REFUTED: Final = 2
"""An option is given up once so many of its alternatives pass the filters, but are not confirmed."""
_MAX_NODE_NAMES: Final = 10


class Found:
    """A verified change. `opens` counts the nodes that it makes feasible; `nodes` names those that already exist."""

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
            nodes=tuple(self.nodes[:_MAX_NODE_NAMES]),
            cost=change.cost,
            commands=shell_lines(change.kubectl),
            parts=tuple(HelpPart(kind=one.kind, change=one.details, nodes=tuple(one.nodes)) for one in change.parts),
            simulated=change.simulated,
        )


def search(bench: Verifier, shown: int) -> Steps:
    """Return at most `shown` of the cheapest verified changes, yielding after each trial."""
    options: list[Option] = []
    for generator in generators(bench.survey()):
        options += filter(None, generator(bench.survey()))
        yield
    options += rollouts.options(bench.survey())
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
        found += yield from _pre_filter_pairs(bench, options, shown)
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
            options.append(tuple(daemons.attracted(survey, attributed(one, name)) for one in alternatives))
    return iter(options)


def _singles(verifier: Verifier, options: Sequence[Option], shown: int) -> Steps:
    found: list[Found] = []
    for option in options:
        if verifier.tried >= _MAX_SINGLES or len(_best(found, shown)) >= shown:
            break
        one = yield from _try_option(verifier, option, lambda one: one in _best([*found, one], shown))
        if one is not None:
            found.append(one)
    return found


def _try_option(
    verifier: Verifier, option: Option, is_wanted: Callable[[Found], bool]
) -> Generator[None, None, Found | None]:
    """Return an option's first successful alternative, merged with those that make the same change elsewhere."""
    successful: list[Found] = []
    refuted = 0
    for change in option:
        if successful and change.merge is None and change.details != successful[0].change.details:
            continue
        with isolated(verifier.errors, *change.sources):
            if (one := _filtered(verifier, change)) is not None and (successful or is_wanted(one)):
                confirmed = _confirmed(verifier, one)
                successful += filter(None, [confirmed])
                refuted += confirmed is None
        yield
        if refuted == _MAX_REFUTED:
            break
    if not successful:
        return None
    first, changes = successful[0].change, [one.change for one in successful]
    known = sorted({name for one in successful for name in one.nodes})
    with isolated(verifier.errors, *first.sources):
        merged = first if first.merge is None else first.merge(changes)
        for plugin in first.sources:
            merged = attributed(merged, plugin)
        merged = replace(merged, simulated=all(change.simulated for change in changes))
        merged.sentence(known)  # a plugin's text must fail here, not while the response is built
        return Found(merged, known, len(known) + sum(one.opens - len(one.nodes) for one in successful))
    return None


def _filtered(verifier: Verifier, change: Suggestion) -> Found | None:
    """Return the change with the nodes that it opens, or None if the filters still reject all."""
    opened = verifier.opened(change)
    for one in change.singles:
        if one.nodes and one.effect is nothing:  # Its sentence names the opened nodes as the ones to edit.
            opened = [name for name in opened if name in one.nodes]
    if change.parts and change.new:
        opened = sorted(set(opened).difference(change.known(opened)))
    return Found(change, change.known(opened), len(opened)) if opened else None


def _confirmed(verifier: Verifier, found: Found) -> Found | None:
    change = verifier.confirm(found.change, found.nodes)
    return None if change is None else Found(change, found.nodes, found.opens)


def _pairs(verifier: Verifier, options: Sequence[Option], shown: int) -> Steps:
    """Try pairs of changes that together address every plugin that rejects some node."""
    survey = verifier.survey()
    obstacles = _obstacle_sets(survey)
    parts = [change for option in options if option[0].kind != "addNode" for change in option[:2]][:_MAX_PAIR_PARTS]
    pairs = [
        (one, other)
        for one, other in combinations(parts, 2)
        if _compatible(one, other) and any(plugins <= one.solves | other.solves for plugins in obstacles)
    ]
    pairs.sort(key=lambda pair: pair[0].cost + pair[1].cost)
    yield
    found: list[Found] = []
    for one, other in pairs[:_MAX_PAIRS]:
        pair = _try_pair(verifier, one, other)
        yield
        if pair is not None:
            found.append(pair)
            if len(_best(found, shown)) >= shown:
                break
    return found


def _pre_filter_pairs(verifier: Verifier, options: Sequence[Option], shown: int) -> Steps:
    """Pair each fix for a PreFilter rejection with fixes for the rejections that it uncovers."""
    found: list[Found] = []
    for first in (
        [option[0] for option in options][:_MAX_PRE_FILTER_FIXES] if verifier.survey().refusal is not None else ()
    ):
        follow_ups: list[Option] = []
        with isolated(verifier.errors, *first.sources):
            follow_ups = verifier.behind(first, generators(verifier.survey()))
        yield
        changes = sorted((option[0] for option in follow_ups), key=lambda change: change.cost)
        for other in changes[:_MAX_FOLLOW_UPS]:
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
        if (found := _filtered(verifier, both(first, second))) is not None:
            found.change.sentence(found.nodes)
            return _confirmed(verifier, found)
    return None


def _obstacle_sets(survey: Survey) -> list[frozenset[str]]:
    """Return the distinct sets of rejecting plugins among nodes with few rejections."""
    if survey.refusal is not None:
        return [frozenset((survey.refusal.plugin,))]
    plugins = list(survey.codes)
    bits = np.zeros(len(survey.live), np.int64)
    for bit, name in enumerate(plugins):
        bits |= np.where(survey.codes[name] != 0, np.int64(1) << bit, 0)
    rows = survey.live & (survey.obstacles <= 3)
    return [
        frozenset(name for bit, name in enumerate(plugins) if value >> bit & 1)
        for value in np.unique(bits[rows]).tolist()
    ]


def _compatible(one: Suggestion, other: Suggestion) -> bool:
    """Return whether two changes are independent enough to be tried as a pair."""
    if one.kind != other.kind:
        return not (one.gone and other.gone) or {one.kind, other.kind} == REMOVALS
    return one.details != other.details and not one.nodes and not one.gone and not one.adjusts_amounts


def _best(found: Sequence[Found], shown: int) -> list[Found]:
    """Return the cheapest distinct suggestions, with a limit per kind."""
    kept: list[Found] = []
    seen: set[object] = set()
    for one in sorted(found, key=lambda one: (one.change.cost, -len(one.nodes))):
        change = one.change
        details = change.details.keys() if change.adjusts_amounts else change.details.items()
        keys = {(frozenset(change.kind.split("+")), tuple(sorted(details))), change.sentence(one.nodes)}
        if seen.isdisjoint(keys) and _adds_to(
            change, [each.change for each in kept if each.change.kind == change.kind]
        ):
            seen |= keys
            kept.append(one)
    return kept[:shown]


def _adds_to(change: Suggestion, cheaper: Sequence[Suggestion]) -> bool:
    """Return whether a change is worth listing after these of its kind. A further removal must hit lower priorities."""
    if not cheaper:
        return True
    if len(cheaper) >= _MAX_PER_KIND or change.kind in _LISTED_ONCE:
        return False
    if change.kind in REMOVALS and change.gone and cheaper[0].gone:
        return max(pod.priority for pod in change.gone) < max(pod.priority for pod in cheaper[0].gone)
    return True
