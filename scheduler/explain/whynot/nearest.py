"""Finds the node that comes closest to fitting the pod."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np

from scheduler.api.owners import controller_of
from scheduler.explain.views import NearestMiss
from scheduler.explain.whynot.words import words_of
from scheduler.framework.explain.explainers import filter_explainers, isolated
from scheduler.framework.explain.interface import ShortageExplainer
from scheduler.framework.explain.removal import application_of, is_sibling
from scheduler.framework.explain.wording import listed, resource_word

if TYPE_CHECKING:
    from collections.abc import Iterator

    import numpy.typing as npt

    from scheduler.cache.pods import PodInfo
    from scheduler.explain.views import Lack
    from scheduler.framework.explain.survey import Survey


_MAX_ROWS: Final = 256
_MAX_TIES: Final = 3
"""If more nodes than this tie for nearest and none is short of a resource, no nearest miss is reported."""


def things_missing(survey: Survey) -> npt.NDArray[np.float64]:
    """Return each node's distance from fitting the pod, or inf for feasible and unused rows.

    The integer part counts the obstacles, with each insufficient resource counted separately. The fraction grows with
    the missing share of the requests, so among nodes with equally many obstacles, the one that lacks less is nearer.
    """
    distance = survey.obstacles.astype(np.float64)
    # A rejection without amounts weighs as much as a resource that is missing entirely.
    weight = distance.copy()
    for name, explainer in filter_explainers(survey, ShortageExplainer).items():
        with isolated(survey.errors, name):
            resources, shares = explainer.shortages(survey)
            distance += np.maximum(resources - 1, 0)
            weight -= survey.codes.get(name, 0) != 0
            weight += shares
    weight[~survey.live] = 0  # An unused row can have a code but no obstacle, which would give -1.
    distance += weight / (1 + weight)
    distance[~survey.live | survey.fits] = np.inf
    return distance


def nearest_rows(survey: Survey, most: int = _MAX_ROWS) -> list[int]:
    """Return the rows of the rejected nodes that come closest to fitting the pod, the closest first."""
    distance = things_missing(survey)
    order = np.argsort(distance, kind="stable")[:most]
    rows: list[int] = order[np.isfinite(distance[order])].tolist()
    return rows


def nearest_siblings(survey: Survey) -> Iterator[tuple[int, list[PodInfo]]]:
    """Yield the nearest rows that run pods of the pending pod's application, with those pods."""
    owner, state = application_of(survey.pod), survey.state
    if owner is None:
        return
    for row in nearest_rows(survey):
        # Comparing names first spares most pods the lookup of their application.
        named = (pod for pod in state.pods.on_node(state.nodes.name(row)) if _may_belong(pod, owner.name))
        if pods := [pod for pod in named if is_sibling(survey.pod, pod)]:
            yield row, pods


def _may_belong(pod: PodInfo, name: str) -> bool:
    owner = controller_of(pod.shape.pod.metadata)
    return pod.name == name or (owner is not None and owner.name.startswith(name))


def nearest_miss(survey: Survey) -> NearestMiss | None:
    """Return the node with the fewest obstacles, and of those the one that lacks the smallest amounts.

    None if no node stands out.
    """
    if survey.refusal is not None or not survey.live.any():
        return None
    distance = things_missing(survey)
    least = distance.min()
    if not np.isfinite(least):
        return None
    rows = np.flatnonzero(distance == least).tolist()
    row = min(rows, key=survey.state.nodes.name)
    lacks: dict[str, tuple[Lack, ...]] = {}
    for plugin, explainer in filter_explainers(survey, ShortageExplainer).items():
        with isolated(survey.errors, plugin):
            lacks[plugin] = tuple(explainer.lacks(survey, row))
    missing = tuple(lack for plugin_lacks in lacks.values() for lack in plugin_lacks)
    if not missing and (len(rows) > _MAX_TIES or len(rows) == survey.live.sum() > 1):
        return None
    name = survey.state.nodes.name(row)
    parts = []
    for status in survey.statuses(row):
        if lacks.get(status.plugin):
            parts.append(f"lacks {listed([lack_text(lack) for lack in lacks[status.plugin]], most=5)}")
        else:
            words, _ = next(iter(words_of(survey, status, np.array([row]))))
            parts.append(words.one)
    only_node = survey.live.sum() == 1
    text = f"{name} {listed(parts, most=9)}" if only_node else f"{name} comes nearest: it {listed(parts, most=9)}"
    return NearestMiss(node=name, sentence=text, lacks=missing)


def lack_text(lack: Lack) -> str:
    """Describe a shortage, such as "300m CPU (wants 2, has 1700m free)"."""
    if lack.resource == "pods":
        return "room for one more pod"
    return f"{lack.short} {resource_word(lack.resource)} (wants {lack.wanted}, has {lack.free} free)"
