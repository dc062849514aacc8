"""The explanations of the NodeAffinity plugin."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.api.topology_labels import HOSTNAME_LABEL, ZONE_LABEL
from scheduler.framework.explain.interface import FilterExplainer, NodeVariant, ScoreExplainer, ScorePair
from scheduler.framework.explain.wording import Words
from scheduler.framework.names import NODE_AFFINITY
from scheduler.plugins.node_affinity.analysis import mismatches
from scheduler.plugins.node_affinity.plugin import REASON_ENFORCED
from scheduler.plugins.node_affinity.suggest import options, wanted_labels

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence

    from scheduler.api.objects import Node
    from scheduler.framework.explain.suggestion import Option
    from scheduler.framework.explain.survey import Rows, Survey
    from scheduler.framework.status import Status


class NodeAffinityExplainer(FilterExplainer, ScoreExplainer):
    """Explains node selectors and node affinity."""

    explain_order = 40
    ignores_other_pods = True

    def describe_rejection(self, survey: Survey, status: Status, rows: Rows) -> Iterator[tuple[Words, Rows]]:
        """Name the selector or affinity that the nodes do not match."""
        if REASON_ENFORCED in status.reasons:
            yield Words("does not match the profile's addedAffinity", "do not match the profile's addedAffinity"), rows
            return
        spec = survey.pod.shape.pod.spec
        required = spec.affinity is not None and spec.affinity.node_affinity is not None
        selector = ",".join(f"{key}={value}" for key, value in sorted(spec.node_selector.items()))
        text = "the pod's node affinity"
        if selector:
            text = f"nodeSelector {selector}" + (" and node affinity" if required else "")
        yield Words(f"does not match {text}", f"do not match {text}"), rows

    def unmatched(self, survey: Survey) -> Iterator[str]:
        """Show the nodes' values of each label that the pod requires in vain."""
        return (one.sentence for one in mismatches(survey))

    def suggest(self, survey: Survey) -> Iterable[Option]:
        """Suggest correcting or dropping a requirement, or labelling a node."""
        return options(survey)

    def node_variants(self, survey: Survey, like: Sequence[Node], most_common: bool) -> Iterator[NodeVariant]:
        """Try a node with the labels that the pod requires."""
        del most_common
        labels = wanted_labels(survey.pod.shape.pod, like[0]) if NODE_AFFINITY in survey.codes else None
        if labels and any(one.is_typo and one.key in labels for one in mismatches(survey)):
            return
        if labels and labels.keys() == {ZONE_LABEL}:
            yield NodeVariant(zone=labels[ZONE_LABEL], order=0)
        elif labels and HOSTNAME_LABEL not in labels:
            yield NodeVariant(labels=labels, order=0)

    def describe_scores(self, pair: ScorePair) -> str:
        """Compare the weights of the matching preferred terms."""
        return f"matching preferred node affinity has a total weight of {pair.raw[0]} against {pair.raw[1]}"
