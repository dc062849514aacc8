"""The explanations of the PodTopologySpread plugin."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from scheduler.api.selectors import SelectorError
from scheduler.api.topology_labels import ZONE_LABEL
from scheduler.framework import names
from scheduler.framework.explain.interface import (
    ANOTHER_ZONE,
    ConstraintExplainer,
    FilterExplainer,
    NodeVariant,
    ScoreExplainer,
    ScorePair,
    Why,
)
from scheduler.framework.explain.wording import Words, be, key_word, listed, selector_text
from scheduler.plugins.podtopologyspread.analysis import arithmetic, deciding, outcomes
from scheduler.plugins.podtopologyspread.constraints import SCHEDULE_ANYWAY
from scheduler.plugins.podtopologyspread.counts import matching_pods
from scheduler.plugins.podtopologyspread.filtering import MISSING_LABEL, TOO_SKEWED
from scheduler.plugins.podtopologyspread.plugin import PodTopologySpread
from scheduler.plugins.podtopologyspread.suggest import options

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence

    from scheduler.api.objects import Node
    from scheduler.framework.explain.filter_views import AffinityArithmetic, SpreadArithmetic
    from scheduler.framework.explain.suggestion import Option
    from scheduler.framework.explain.survey import Rows, Survey
    from scheduler.framework.status import Status


class PodTopologySpreadExplainer(FilterExplainer, ScoreExplainer, ConstraintExplainer):
    """Explains topology spread constraints."""

    explain_order = 50
    secondary_reason = True

    def describe_rejection(self, survey: Survey, status: Status, rows: Rows) -> Iterator[tuple[Words, Rows]]:
        """Group the nodes by the first constraint that rejects them."""
        del status
        left = np.ones(len(rows), np.bool_)
        for outcome in outcomes(survey):
            verdict = outcome.verdict[outcome.item.column.ids[rows]]
            for code in (MISSING_LABEL, TOO_SKEWED):
                hit = left & (verdict == code)
                if not hit.any():
                    continue
                if code == MISSING_LABEL:
                    yield Words(f"lacks the label {outcome.key}", f"lack the label {outcome.key}"), rows[hit]
                else:
                    text = f"would break the {key_word(outcome.key)} spread"
                    yield Words(text, text), rows[hit]
            left &= verdict == 0
        if left.any():
            yield be("reserved for pods that are nominated to it"), rows[left]

    def constraints(self, survey: Survey, why: Why) -> Iterable[SpreadArithmetic | AffinityArithmetic]:
        """Return the skew of each domain."""
        return arithmetic(survey, why)

    def suggest(self, survey: Survey) -> Iterable[Option]:
        """Suggest relaxing a constraint."""
        return options(survey)

    def node_variants(self, survey: Survey, like: Sequence[Node], most_common: bool) -> Iterator[NodeVariant]:
        """Try a node in a new zone if minDomains is not reached."""
        del like
        if most_common and any(outcome.too_few and outcome.key == ZONE_LABEL for outcome in deciding(survey)):
            yield NodeVariant(zone=ANOTHER_ZONE)

    def describe_scores(self, pair: ScorePair) -> str:
        """Compare the numbers of matching pods in the nodes' domains."""
        plugin = pair.profile.plugins.get(names.POD_TOPOLOGY_SPREAD)
        if not isinstance(plugin, PodTopologySpread):
            return ""
        try:
            constraints = plugin.constraints(pair.pod.shape, SCHEDULE_ANYWAY)
        except SelectorError:
            return ""
        table = pair.state.nodes
        parts = []
        for constraint in constraints:
            column = table.labels(constraint.topology_key)
            counter = matching_pods(pair.state, pair.pod.namespace, constraint.selector)
            counts, ids = counter.per_node(table.size), column.ids[: table.size]
            one, two = (int(counts[ids == ids[place]].sum()) for place in pair.rows)
            if one != two:
                what = f"pods with {selector_text(str(constraint.selector))}"
                parts.append(f"{one} against {two} {what} in its {key_word(constraint.topology_key)}")
        return listed(parts)
