"""The explanations of the VolumeZone plugin."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.framework.explain.volumes.analysis import (
    group_by_claim,
    outside_zone,
)
from scheduler.framework.explain.volumes.explainer import VolumeExplainer

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.framework.explain.survey import Rows, Survey
    from scheduler.framework.explain.wording import Words
    from scheduler.framework.status import Status


class VolumeZoneExplainer(VolumeExplainer):
    """Explains the zone labels of volumes."""

    def describe_rejection(self, survey: Survey, status: Status, rows: Rows) -> Iterator[tuple[Words, Rows]]:
        """Group the nodes by the first volume that is in another zone."""
        del status
        return group_by_claim(survey, rows, outside_zone, "outside")
