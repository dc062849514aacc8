"""The explanations of the VolumeBinding plugin."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.framework.explain.volumes.analysis import (
    claims_of,
    claims_text,
    group_by_claim,
    unreachable,
)
from scheduler.framework.explain.volumes.explainer import VolumeExplainer, in_other_zones
from scheduler.framework.explain.wording import Words
from scheduler.plugins.volumebinding import analysis
from scheduler.plugins.volumebinding.plugin import REASONS
from scheduler.plugins.volumebinding.suggest import options

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence

    from scheduler.api.objects import Node
    from scheduler.framework.explain.interface import NodeVariant, Why
    from scheduler.framework.explain.suggestion import Option
    from scheduler.framework.explain.survey import Rows, Survey
    from scheduler.framework.status import Status

_WORDS = dict(
    zip(
        REASONS.values(),
        (
            ("can't reach {}", "can't reach {}"),
            ("has no volume for {}", "have no volume for {}"),
            ("lacks free storage for {}", "lack free storage for {}"),
            ("can't take {}, whose volume does not exist", "can't take {}, whose volume does not exist"),
        ),
        strict=True,
    )
)


class VolumeBindingExplainer(VolumeExplainer):
    """Explains unreachable volumes, missing volumes and insufficient storage capacity."""

    explain_order = 90

    def describe_rejection(self, survey: Survey, status: Status, rows: Rows) -> Iterator[tuple[Words, Rows]]:
        """Name the claims that cannot be used on the nodes."""
        if status.reasons == (next(iter(REASONS.values())),):
            yield from group_by_claim(survey, rows, unreachable, "out of reach of")
            return
        unbound = claims_text(claim for claim in claims_of(survey) if claim.volume is None)
        known = [_WORDS[reason] for reason in status.reasons if reason in _WORDS]
        one = " and ".join(words[0].format(unbound) for words in known) or ", ".join(status.reasons)
        many = " and ".join(words[1].format(unbound) for words in known) or ", ".join(status.reasons)
        yield Words(one, many), rows

    def facts(self, survey: Survey, why: Why) -> Iterable[str]:
        """Also report where storage capacity is free."""
        return (*super().facts(survey, why), *analysis.facts(survey, why))

    def suggest(self, survey: Survey) -> Iterable[Option]:
        """Also suggest a smaller claim or more capacity."""
        return (*super().suggest(survey), *options(survey))

    def node_variants(self, survey: Survey, like: Sequence[Node], most_common: bool) -> Iterator[NodeVariant]:
        """Also try a node in each zone with enough capacity."""
        yield from super().node_variants(survey, like, most_common)
        yield from in_other_zones(like, analysis.zones_with_room(survey))
