"""The explanations of the VolumeRestrictions plugin."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.framework.explain.removal import removal
from scheduler.framework.explain.volumes.analysis import (
    claims_of,
    claims_text,
    is_exclusive,
    users,
)
from scheduler.framework.explain.volumes.explainer import VolumeExplainer
from scheduler.framework.explain.wording import Words, have
from scheduler.framework.names import VOLUME_RESTRICTIONS
from scheduler.plugins.volumerestrictions.plugin import REASON_DISK

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from scheduler.framework.explain.suggestion import Option
    from scheduler.framework.explain.survey import Rows, Survey
    from scheduler.framework.status import Status


class VolumeRestrictionsExplainer(VolumeExplainer):
    """Explains conflicts over disks and ReadWriteOncePod claims."""

    def describe_rejection(self, survey: Survey, status: Status, rows: Rows) -> Iterator[tuple[Words, Rows]]:
        """Name the kind of conflict."""
        if REASON_DISK in status.reasons:
            yield have("a pod that uses the same disk"), rows
        else:
            wanted = claims_text(claim for claim in claims_of(survey) if is_exclusive(claim))
            text = f"can't take {wanted}, which another pod uses exclusively"
            yield Words(text, text), rows

    def suggest(self, survey: Survey) -> Iterable[Option]:
        """Also suggest removing the pods that use a ReadWriteOncePod claim."""
        yield from super().suggest(survey)
        if VOLUME_RESTRICTIONS in survey.codes:
            for claim in filter(is_exclusive, claims_of(survey)):
                if holders := users(survey, claim.name):
                    yield (removal(holders, solves=(VOLUME_RESTRICTIONS,)),)
