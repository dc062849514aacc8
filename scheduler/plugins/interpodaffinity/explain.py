"""The explanations of the InterPodAffinity plugin."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from scheduler.framework.explain.interface import ConstraintExplainer, FilterExplainer, ScoreExplainer, ScorePair, Why
from scheduler.framework.explain.wording import Words, have, key_word
from scheduler.plugins.interpodaffinity import analysis
from scheduler.plugins.interpodaffinity.plugin import REASON_AFFINITY, REASON_ANTI_AFFINITY
from scheduler.plugins.interpodaffinity.suggest import options

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from scheduler.framework.explain.filter_views import AffinityArithmetic, SpreadArithmetic
    from scheduler.framework.explain.suggestion import Option
    from scheduler.framework.explain.survey import Rows, Survey
    from scheduler.framework.status import Status


class InterPodAffinityExplainer(FilterExplainer, ScoreExplainer, ConstraintExplainer):
    """Explains pod affinity and anti-affinity."""

    explain_order = 60

    def describe_rejection(self, survey: Survey, status: Status, rows: Rows) -> Iterator[tuple[Words, Rows]]:
        """Group the nodes by the first term that rejects them."""
        kinds = {REASON_AFFINITY: analysis.AFFINITY, REASON_ANTI_AFFINITY: analysis.ANTI_AFFINITY}
        kind = kinds.get(status.reasons[0], analysis.EXISTING) if status.reasons else analysis.EXISTING
        left = np.ones(len(rows), np.bool_)
        for term in analysis.terms_of(survey):
            if term.kind != kind:
                continue
            hit = left & analysis.rejected_by_term(survey, term)[rows]
            if not hit.any():
                continue
            key, selector = key_word(term.term.topology_key), term.selector
            near = "" if key == "hostname" else f" in the same {key}"
            if kind == analysis.AFFINITY:
                yield have(f"no pod with {selector}{near}"), rows[hit]
            elif kind == analysis.ANTI_AFFINITY:
                yield have(f"a pod with {selector}{near}, which its anti-affinity excludes"), rows[hit]
            else:
                yield have(f"a pod{near} with anti-affinity to {selector}"), rows[hit]
            left &= ~hit

    def constraints(self, survey: Survey, why: Why) -> Iterable[SpreadArithmetic | AffinityArithmetic]:
        """Return the matching pods of each term by domain."""
        return analysis.arithmetic(survey, why)

    def suggest(self, survey: Survey) -> Iterable[Option]:
        """Suggest relaxing a term, or starting or removing pods."""
        return options(survey)

    def describe_scores(self, pair: ScorePair) -> str:
        """Compare the weights of the matching terms."""
        return f"preferred pod affinity has a total weight of {pair.raw[0]} against {pair.raw[1]}"
