"""The explanations of the NodeVolumeLimits plugin."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.framework.explain.volumes.explainer import VolumeExplainer
from scheduler.framework.explain.wording import Words

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.framework.explain.survey import Rows, Survey
    from scheduler.framework.status import Status


class NodeVolumeLimitsExplainer(VolumeExplainer):
    """Explains attach limits."""

    def describe_rejection(self, survey: Survey, status: Status, rows: Rows) -> Iterator[tuple[Words, Rows]]:
        """Describe the nodes as being at their limit."""
        del survey, status
        yield Words("takes no more volumes", "take no more volumes"), rows
