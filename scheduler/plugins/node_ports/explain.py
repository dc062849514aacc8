"""The explanations of the NodePorts plugin."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.framework.explain.interface import FilterExplainer, Why
from scheduler.framework.explain.wording import Words, have
from scheduler.plugins.node_ports import analysis
from scheduler.plugins.node_ports.suggest import options

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from scheduler.framework.explain.suggestion import Option
    from scheduler.framework.explain.survey import Rows, Survey
    from scheduler.framework.status import Status


class NodePortsExplainer(FilterExplainer):
    """Explains host port conflicts."""

    explain_order = 70

    def describe_rejection(self, survey: Survey, status: Status, rows: Rows) -> Iterator[tuple[Words, Rows]]:
        """Group the nodes by the ports in use."""
        del status
        for text, some in analysis.taken(survey, rows):
            yield have(f"host port {text} taken"), some

    def facts(self, survey: Survey, why: Why) -> Iterable[str]:
        """Name the pods that use the ports."""
        del why
        return analysis.facts(survey)

    def suggest(self, survey: Survey) -> Iterable[Option]:
        """Suggest dropping a host port."""
        return options(survey)
