"""The explanations of the NodeName plugin."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.framework.explain.interface import FilterExplainer
from scheduler.framework.explain.wording import Words, be

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.framework.explain.survey import Rows, Survey
    from scheduler.framework.status import Status


class NodeNameExplainer(FilterExplainer):
    """Explains rejections by spec.nodeName."""

    def describe_rejection(self, survey: Survey, status: Status, rows: Rows) -> Iterator[tuple[Words, Rows]]:
        """Name the requested node."""
        del status
        yield be(f"not {survey.pod.node_name}"), rows
