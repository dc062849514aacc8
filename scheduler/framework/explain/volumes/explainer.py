"""The base class of the volume plugins' explainers."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.api.topology_labels import ZONE_LABEL
from scheduler.framework.explain.explainers import filter_explainers
from scheduler.framework.explain.interface import FilterExplainer, NodeVariant, Why
from scheduler.framework.explain.volumes import analysis, claims
from scheduler.framework.explain.volumes.binding_mode import binding_mode_options

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence

    from scheduler.api.objects import Node
    from scheduler.framework.explain.suggestion import Option
    from scheduler.framework.explain.survey import Survey


class VolumeExplainer(FilterExplainer):
    """Explains the pod's claims. Only a profile's first volume plugin does so, to avoid duplicates."""

    explain_order = 80

    def facts(self, survey: Survey, why: Why) -> Iterable[str]:
        """Describe each claim and its volume."""
        return analysis.facts(survey, why) if self._is_first(survey) else ()

    def suggest(self, survey: Survey) -> Iterable[Option]:
        """Suggest creating or binding claims, or delaying their binding."""
        if self._is_first(survey):
            yield from binding_mode_options(survey)
            yield from claims.options(survey)

    def node_variants(self, survey: Survey, like: Sequence[Node], most_common: bool) -> Iterator[NodeVariant]:
        """Try a node in each zone of the pod's volumes."""
        del most_common
        return in_other_zones(like, analysis.zones_of(survey) if self._is_first(survey) else ())

    def _is_first(self, survey: Survey) -> bool:
        return self is next(iter(filter_explainers(survey, VolumeExplainer).values()), None)


def in_other_zones(like: Sequence[Node], zones: Iterable[str]) -> Iterator[NodeVariant]:
    """Return a variant for each zone that has none of these nodes."""
    covered = {node.metadata.labels.get(ZONE_LABEL, "") for node in like}
    return (NodeVariant(zone=zone) for zone in zones if zone not in covered)
