"""The explanations of NodeResourcesFit and NodeResourcesBalancedAllocation."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Final

from scheduler.api.requests import fit_scored_requests
from scheduler.api.resource_names import CPU, MEMORY
from scheduler.framework.explain.interface import (
    FilterExplainer,
    NodeVariant,
    ScoreExplainer,
    ScorePair,
    ShortageExplainer,
    Why,
)
from scheduler.framework.explain.removal import is_of_node
from scheduler.framework.explain.wording import Words, have, listed, quantity, resource_word, rounded_up
from scheduler.framework.status import Code, Status
from scheduler.plugins.noderesources.analysis import fragmentation, kinds_short, lacks, missing_of, needs_of, shortage
from scheduler.plugins.noderesources.fit import TOO_MANY_PODS
from scheduler.plugins.noderesources.suggest import options

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence

    import numpy as np
    import numpy.typing as npt

    from scheduler.api.objects import Node
    from scheduler.framework.explain.filter_views import Lack
    from scheduler.framework.explain.suggestion import Option
    from scheduler.framework.explain.survey import Rows, Survey

_SCORED: Final = (CPU, MEMORY)


class FitExplainer(FilterExplainer, ScoreExplainer, ShortageExplainer):
    """Explains insufficient resources and utilization scores."""

    explain_order = 30

    def describe_rejection(self, survey: Survey, status: Status, rows: Rows) -> Iterator[tuple[Words, Rows]]:
        """Name the insufficient resources."""
        lacking = [reason.removeprefix("Insufficient ") for reason in status.reasons if reason != TOO_MANY_PODS]
        words = listed([resource_word(name) for name in lacking], most=5)
        if TOO_MANY_PODS in status.reasons:
            one, many = (f" and lacks {words}", f" and lack {words}") if lacking else ("", "")
            yield Words(f"takes no more pods{one}", f"take no more pods{many}"), rows
            return
        if status.code is not Code.UNSCHEDULABLE_AND_UNRESOLVABLE:
            yield Words(f"lacks {words}", f"lack {words}"), rows
            return
        for absent, some in missing_of(survey, lacking, rows):
            if absent:
                yield have(f"no {listed(absent, word='or')}"), some
            else:
                yield Words(f"is too small for the pod's {words}", f"are too small for the pod's {words}"), some

    def facts(self, survey: Survey, why: Why) -> Iterable[str]:
        """Report fragmented resources."""
        del why
        return fragmentation(survey)

    def suggest(self, survey: Survey) -> Iterable[Option]:
        """Suggest lower requests."""
        return options(survey)

    def node_variants(self, survey: Survey, like: Sequence[Node], most_common: bool) -> Iterator[NodeVariant]:
        """Try a larger node of the most common type."""
        if most_common and (larger := _larger(survey, like[0])):
            yield NodeVariant(allocatable=larger)

    def shortages(self, survey: Survey) -> tuple[npt.NDArray[np.int64], npt.NDArray[np.float64]]:
        """Return the number and the extent of each node's shortages."""
        return kinds_short(survey), shortage(survey)

    def lacks(self, survey: Survey, row: int) -> Iterable[Lack]:
        """Return the amounts that a node lacks."""
        return lacks(survey, row)

    def describe_scores(self, pair: ScorePair) -> str:
        """Compare the requested shares of CPU and memory."""
        one, two = (_shares(pair, row) for row in pair.rows)
        parts = [
            f"{one[name]}% against {two[name]}% of {resource_word(name)}"
            for name in _SCORED
            if name in one and name in two
        ]
        return f"{listed(parts)} requested" if parts else ""


class BalancedAllocationExplainer(ScoreExplainer):
    """Explains balance scores."""

    def describe_scores(self, pair: ScorePair) -> str:
        """Compare the gaps between the requested shares of CPU and memory."""
        one, two = (_shares(pair, row) for row in pair.rows)
        if len(one) < 2 or len(two) < 2:
            return ""
        apart = [abs(shares[CPU] - shares[MEMORY]) for shares in (one, two)]
        return f"requested CPU and memory differ by {apart[0]} against {apart[1]} percentage points"


def _shares(pair: ScorePair, row: int) -> dict[str, int]:
    """By resource, how much of a node would be requested with the pod on it, in percent."""
    table = pair.state.nodes
    wanted = fit_scored_requests(pair.pod.shape.pod, pair.state.release)
    there = pair.state.pods.get(pair.pod.uid)
    counted = there is not None and there.row == row
    shares = {}
    for index, resource in enumerate(_SCORED):
        allocatable = int(table.allocatable[index, row])
        if allocatable:
            taken = int(table.nonzero[index, row]) + (0 if counted else wanted.get(resource, 0))
            shares[resource] = round(100 * taken / allocatable)
    return shares


def _larger(survey: Survey, node: Node) -> dict[str, str]:
    """Return the allocatable amounts that a node needs for the pod beside its DaemonSet and static pods."""
    row = survey.state.nodes.rows[node.metadata.name]
    taken: Counter[str] = Counter()
    for pod in survey.state.pods.on_node(node.metadata.name):
        if is_of_node(pod):
            taken.update(pod.usage.requests)
    larger = {}
    for need in needs_of(survey):
        wanted = rounded_up(need.name, need.amount + taken[need.name])
        if survey.state.nodes.allocatable[need.index, row] < wanted and not need.elsewhere:
            larger[need.name] = quantity(need.name, wanted)
    return larger
