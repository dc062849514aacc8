"""Tells a pod for whom the nodes that it cannot use are reserved."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np
from msgspec.structs import replace

from scheduler.api.reservation import find_reservation, owner_of
from scheduler.framework.explain.reserved_nodes import holder_of, holder_text, reserved_against, reserved_by
from scheduler.framework.explain.wording import count, listed
from scheduler.framework.names import TAINT_TOLERATION

if TYPE_CHECKING:
    from scheduler.api.objects import Taint
    from scheduler.framework.explain.survey import Survey

_MAX_SENTENCES: Final = 3


def reservation_facts(survey: Survey) -> list[str]:
    """Describe the reservations that reject nodes, starting with those that are a node's only obstacle."""
    codes, table = survey.codes.get(TAINT_TOLERATION), survey.state.nodes
    if codes is None:
        return []
    only_taint = reserved_against(survey, only_taint=True)
    groups: dict[tuple[Taint, tuple[str, ...]], list[str]] = {}
    for row in sorted(np.flatnonzero(reserved_against(survey) & (codes != 0)).tolist(), key=table.name):
        taint = find_reservation(table.node(row).spec.taints)
        assert taint is not None
        others = (*sorted(survey.others(row, TAINT_TOLERATION)), *(() if only_taint[row] else ("another taint",)))
        # The time at which the taint was added differs between the nodes of a gang.
        groups.setdefault((replace(taint, time_added=None), others), []).append(table.name(row))
    ordered = sorted(groups.items(), key=lambda group: len(group[0][1]))
    facts = [_sentence(survey, taint, others, nodes) for (taint, others), nodes in ordered[:_MAX_SENTENCES]]
    if more := sum(len(nodes) for _, nodes in ordered[_MAX_SENTENCES:]):
        facts.append(f"{count(more, 'more node is', 'more nodes are')} reserved")
    return facts


def _sentence(survey: Survey, taint: Taint, others: tuple[str, ...], nodes: list[str]) -> str:
    holder = holder_of(survey.state, taint, nodes[0])
    verb, them = ("is", "the node") if len(nodes) == 1 else ("are", "these nodes")
    text = f"{listed(nodes)} {verb} {reserved_by(owner_of(taint))} for {holder_text(holder.key if holder else '')}"
    but = f", but {listed(others)} would still reject {them}" if others else ""
    return f"{text}. The reservation ends by itself{but}"
