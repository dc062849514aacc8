"""Computes the requested, free and missing resources on each node."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np
import numpy.typing as npt

from scheduler.api.resource_names import CPU
from scheduler.cache.nodes import NodeView
from scheduler.framework.explain.filter_views import Lack
from scheduler.framework.explain.wording import count, quantity, resource_word
from scheduler.framework.names import NODE_RESOURCES_FIT
from scheduler.plugins.noderesources.fit import Needs, at_pod_limit

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from scheduler.framework.explain.survey import Survey
    from scheduler.plugins.noderesources.fit import Need

    Int64s = npt.NDArray[np.int64]
    Rows = npt.NDArray[np.intp]


_MUCH: Final = 10_000


def needs_of(survey: Survey) -> list[Need]:
    """Return the resources checked for the pod, or none if PreFilter did not run."""
    found = survey.cycle.data.get(NODE_RESOURCES_FIT)
    return found.needs if isinstance(found, Needs) else []


def free(survey: Survey, need: Need) -> Int64s:
    """Return the unrequested amount of a resource on each row."""
    return need.free(NodeView(survey.state.nodes))


def short(survey: Survey, need: Need) -> Int64s:
    """Return the missing amount of a resource on each row, 0 where there is enough."""
    return np.where(need.insufficient(NodeView(survey.state.nodes)), need.amount - free(survey, need), 0)


def full(survey: Survey) -> npt.NDArray[np.bool_]:
    """Return a mask of the rows that take no more pods."""
    return at_pod_limit(NodeView(survey.state.nodes))


def lacks(survey: Survey, row: int) -> tuple[Lack, ...]:
    """Return what a node lacks of what the pod wants, pods first."""
    found = []
    table = survey.state.nodes
    if NODE_RESOURCES_FIT in survey.codes and full(survey)[row]:
        allowed, there = int(table.allowed_pods[row]), int(table.pod_count[row])
        found.append(Lack(resource="pods", wanted="1", free=str(allowed - there), short=str(there + 1 - allowed)))
    for need in needs_of(survey):
        missing = int(short(survey, need)[row])
        if missing:
            found.append(
                Lack(
                    resource=need.name,
                    wanted=quantity(need.name, need.amount),
                    free=quantity(need.name, int(free(survey, need)[row])),
                    short=quantity(need.name, missing),
                )
            )
    return tuple(found)


def shortage(survey: Survey) -> npt.NDArray[np.float64]:
    """Return how much each row lacks, as the sum of the shares of the requests that are missing."""
    total = np.zeros(len(survey.live))
    for need in needs_of(survey):
        total += short(survey, need) / max(need.amount, 1)
    return total


def kinds_short(survey: Survey) -> Int64s:
    """Return how many resources are short on each row, room for a pod among them."""
    if NODE_RESOURCES_FIT not in survey.codes:
        return np.zeros(len(survey.live), np.int64)
    kinds = full(survey).astype(np.int64)
    for need in needs_of(survey):
        kinds += short(survey, need) > 0
    return kinds


def missing_of(survey: Survey, names: Sequence[str], rows: Rows) -> Iterator[tuple[tuple[str, ...], Rows]]:
    """Group rows by which of these resources they do not have at all."""
    table = survey.state.nodes
    absent = {name: table.allocatable[table.lookup(name)][rows] == 0 for name in names}
    keys = [tuple(name for name in names if absent[name][place]) for place in range(len(rows))]
    for key in dict.fromkeys(keys):
        yield key, rows[[place for place, other in enumerate(keys) if other == key]]


def rough(resource: str, amount: int) -> str:
    """Format a large amount without its insignificant digits."""
    whole = amount // 1000 * 1000 if resource == CPU and amount >= _MUCH else amount
    return quantity(resource, whole)


def fragmentation(survey: Survey) -> list[str]:
    """Return the resources of which there is enough in sum, but not on one node, a sentence each.

    Only nodes count that nothing but a lack of resources keeps the pod off.
    """
    codes = survey.codes.get(NODE_RESOURCES_FIT)
    if codes is None:
        return []
    only = survey.live & (survey.obstacles == 1) & (codes != 0)
    number = int(only.sum())
    if number < 2:
        return []
    facts = []
    for need in needs_of(survey):
        left = np.where(only, np.maximum(free(survey, need), 0), 0)
        most, total = int(left.max()), int(left.sum())
        largest = int(survey.state.nodes.allocatable[need.index][: len(only)][only].max())
        if total >= need.amount > most and largest >= need.amount:
            row = int(left.argmax())
            facts.append(
                f"{resource_word(need.name)} is fragmented: {count(number, 'node')} have "
                f"{rough(need.name, total)} free together, at most {quantity(need.name, most)} on one "
                f"({survey.state.nodes.name(row)}), and the pod wants {quantity(need.name, need.amount)}"
            )
    return facts
