"""The explanations of the NodeUnschedulable plugin."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Final

from scheduler.framework.explain.interface import FilterExplainer
from scheduler.framework.explain.kubectl import command
from scheduler.framework.explain.node_health import CORDON, without_taints
from scheduler.framework.explain.suggestion import Option, Suggestion
from scheduler.framework.explain.wording import Words, any_of, be, nothing
from scheduler.framework.names import NODE_UNSCHEDULABLE, TAINT_TOLERATION

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence

    from scheduler.framework.explain.survey import Rows, Survey
    from scheduler.framework.status import Status

_UNCORDON: Final = 10
_TRIED: Final = 5


class NodeUnschedulableExplainer(FilterExplainer):
    """Explains cordons."""

    explain_order = 10
    ignores_other_pods = True

    def describe_rejection(self, survey: Survey, status: Status, rows: Rows) -> Iterator[tuple[Words, Rows]]:
        """Describe the nodes as cordoned."""
        del survey, status
        yield be("cordoned"), rows

    def suggest(self, survey: Survey) -> Iterable[Option]:
        """Suggest uncordoning any of the nodes."""
        rows = survey.rows(NODE_UNSCHEDULABLE, most=3)[:_TRIED]
        names = [survey.state.nodes.name(row) for row in rows.tolist()]
        if names:
            yield tuple(
                Suggestion(
                    kind="uncordon",
                    cost=_UNCORDON,
                    what=partial(_uncordoned, name),
                    effect=nothing,
                    solves=frozenset((NODE_UNSCHEDULABLE, TAINT_TOLERATION)),
                    nodes={name: partial(without_taints, frozenset((CORDON.key,)), uncordoned=True)},
                    kubectl=[command("uncordon", name)],
                )
                for name in names
            )


def _uncordoned(name: str, nodes: Sequence[str]) -> str:
    return f"uncordoning {any_of(nodes or [name])}"
