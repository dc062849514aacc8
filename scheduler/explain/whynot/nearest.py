"""Finds the node that comes closest to fitting the pod."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np

from scheduler.explain.views import NearestMiss
from scheduler.explain.whynot.words import words_of
from scheduler.framework.explain.explainers import filter_explainers, isolated
from scheduler.framework.explain.interface import ShortageExplainer
from scheduler.framework.explain.wording import listed, resource_word

if TYPE_CHECKING:
    import numpy.typing as npt

    from scheduler.explain.views import Lack
    from scheduler.framework.explain.survey import Survey


_EQUAL: Final = 3
"""More nodes than this that are equally near, and lack no amounts, are no news."""


def things_missing(survey: Survey) -> npt.NDArray[np.float64]:
    """Return each node's distance from fitting the pod, or inf for feasible and unused rows.

    The whole part counts what stands in the way, each resource that is short by itself; the fraction says how much of
    the requests is missing, so that of two nodes which lack one thing each the one that lacks less comes first.
    """
    things = survey.obstacles.astype(np.float64)
    # A rejection without amounts weighs as much as a resource that is missing entirely.
    weight = things.copy()
    for name, explainer in filter_explainers(survey, ShortageExplainer).items():
        with isolated(survey.errors, name):
            resources, shares = explainer.shortages(survey)
            things += np.maximum(resources - 1, 0)
            weight -= survey.codes.get(name, 0) != 0
            weight += shares
    things += weight / (1 + weight)
    things[~survey.live | survey.fits] = np.inf
    return things


def nearest_miss(survey: Survey) -> NearestMiss | None:
    """Return the node with the fewest obstacles, and of those the one that lacks the smallest amounts.

    None if no node stands out.
    """
    if survey.refusal is not None or not survey.live.any():
        return None
    things = things_missing(survey)
    least = things.min()
    if not np.isfinite(least):
        return None
    rows = np.flatnonzero(things == least).tolist()
    row = min(rows, key=survey.state.nodes.name)
    lacks: dict[str, tuple[Lack, ...]] = {}
    for plugin, explainer in filter_explainers(survey, ShortageExplainer).items():
        with isolated(survey.errors, plugin):
            lacks[plugin] = tuple(explainer.lacks(survey, row))
    missing = tuple(lack for some in lacks.values() for lack in some)
    if not missing and (len(rows) > _EQUAL or len(rows) == survey.live.sum() > 1):
        return None
    name = survey.state.nodes.name(row)
    parts = []
    for status in survey.statuses(row):
        if lacks.get(status.plugin):
            parts.append(f"lacks {listed([lack_text(lack) for lack in lacks[status.plugin]], most=5)}")
        else:
            words, _ = next(iter(words_of(survey, status, np.array([row]))))
            parts.append(words.one)
    alone = survey.live.sum() == 1
    text = f"{name} {listed(parts, most=9)}" if alone else f"{name} comes nearest: it {listed(parts, most=9)}"
    return NearestMiss(node=name, sentence=text, lacks=missing)


def lack_text(lack: Lack) -> str:
    """ "300m CPU (wants 2, has 1700m free)"."""
    if lack.resource == "pods":
        return "room for one more pod"
    return f"{lack.short} {resource_word(lack.resource)} (wants {lack.wanted}, has {lack.free} free)"
