"""Applies the filter and prioritize results of extenders to a decision."""

from __future__ import annotations

from types import MappingProxyType
from typing import TYPE_CHECKING

import numpy as np
import numpy.typing as npt

from scheduler.api.int64 import wrap64
from scheduler.client.extender.interface import ExtenderError
from scheduler.framework.extenders import EXTENDER, SCALE
from scheduler.framework.runtime.scoring import PluginScores
from scheduler.framework.status import PluginError

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.framework.cycle import Cycle
    from scheduler.framework.diagnosis import Rejections
    from scheduler.framework.status import Status

Rows = npt.NDArray[np.intp]


def pass_extenders(
    cycle: Cycle, rejections: Rejections, feasible: Rows, before: Mapping[int, Status] = MappingProxyType({})
) -> Rows:
    """Return the feasible rows that extenders accept, and record the others in `rejections`.

    `before` holds statuses that extenders returned earlier in this attempt. Raises PluginError if an extender that is
    not ignorable fails.
    """
    if not cycle.extenders or not len(feasible):
        return feasible
    nodes = cycle.state.nodes
    try:
        response = cycle.extenders.filter([nodes.name(row) for row in feasible.tolist()])
    except ExtenderError as exc:
        raise PluginError(str(exc)) from exc
    cycle.bare = response.whole
    accepted = np.array([nodes.rows[name] for name in dict.fromkeys(response.kept)], np.intp)
    # A node that is dropped without a reason counts as not evaluated.
    evaluated = rejections.evaluated.copy()
    evaluated[feasible] = False
    evaluated[accepted] = True
    statuses = dict(before)
    for name, status in response.statuses.items():
        row = nodes.rows.get(name)
        if row is None:
            rejections.strangers[name] = status
        else:
            statuses[row] = status
    if not set(feasible.tolist()).issuperset(statuses):
        # An extender's status replaces a plugin's, but that plugin's queueing hints must still apply.
        rejections.unschedulable_plugins = rejections.rejecting_plugins()
    if len(response.kept) != len(feasible):
        rejections.unschedulable_plugins = {*rejections.unschedulable_plugins, EXTENDER}
    evaluated[list(statuses)] = True
    rejections.evaluated = evaluated
    rejections.overrides.update(statuses)
    return accepted


def extender_scores(cycle: Cycle) -> list[PluginScores]:
    """Return each extender's raw and weighted scores for the feasible nodes. Nodes that it omits score 0."""
    assert cycle.feasible is not None
    names = [cycle.state.nodes.name(row) for row in cycle.feasible.tolist()]
    places = {name: place for place, name in enumerate(names)}
    results = []
    for extender, weight, scores in cycle.extenders.scores(names):
        raw = np.zeros(len(names), np.int64)
        weighted = np.zeros(len(names), np.int64)
        for score in scores:
            place = places.get(score.host)
            if place is not None:
                raw[place] = wrap64(int(raw[place]) + score.score)
                weighted[place] = wrap64(int(weighted[place]) + score.score * weight * SCALE)
        results.append(PluginScores(extender, raw, weighted, weight))
    return results
