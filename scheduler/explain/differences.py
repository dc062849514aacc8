"""Describes the cause of a score difference between two nodes, from the current cluster state."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.explain.comparison import contrast
from scheduler.framework.explain.explainers import checked, explainer_of, isolated
from scheduler.framework.explain.interface import ScoreExplainer, ScorePair

if TYPE_CHECKING:
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.explain.views import Decision, Feasible, NodeComparison
    from scheduler.framework.runtime.profile import Profile


class Differences:
    """Describes why plugins score two nodes differently for a pod that is pending or on one of them.

    Descriptions use the current state, which may differ from the state of a recorded decision.
    """

    def __init__(self, state: ClusterState, profile: Profile, pod: PodInfo) -> None:
        self._state = state
        self._profile = profile
        self._pod = pod

    def __call__(self, plugin: str, node: str, other: str, raw: tuple[int, int]) -> str:
        """Return the cause of the difference, or "" if it is unknown. `raw` has the plugin's score for each node."""
        return self._call_explainer("describe_scores", plugin, (node, other), raw)

    def compare(self, decision: Decision, other: str) -> NodeComparison | None:
        """Return the `contrast` of the chosen node and another, with the plugins' causes and notes."""
        found = contrast(decision, other, tell=self)
        return found and replace(found, notes=self.notes(decision.feasible, found.node, found.other))

    def notes(self, feasible: Feasible, node: str, other: str) -> tuple[str, ...]:
        """Return each plugin's note on its scores for two nodes, if both were scored."""
        if node not in feasible.names or other not in feasible.names:
            return ()
        one, two = feasible.names.index(node), feasible.names.index(other)
        return tuple(
            f"{column.plugin}: {note}"
            for column in feasible.columns
            if (note := self.note(column.plugin, node, other, (column.raw[one], column.raw[two])))
        )

    def note(self, plugin: str, node: str, other: str, raw: tuple[int, int]) -> str:
        """Return one plugin's note on its scores for two nodes, or ""."""
        return self._call_explainer("score_note", plugin, (node, other), raw)

    def _call_explainer(self, method: str, plugin: str, nodes: tuple[str, str], raw: tuple[int, int]) -> str:
        rows, (node, other) = self._state.nodes.rows, nodes
        if plugin not in self._profile.plugins or node not in rows or other not in rows:
            return ""
        errors: dict[str, str] = {}
        with isolated(errors, plugin):
            explainer = explainer_of(self._profile.plugins[plugin])
            if isinstance(explainer, ScoreExplainer):
                pair = ScorePair(self._state, self._profile, self._pod, (rows[node], rows[other]), raw)
                text: str = checked(getattr(explainer, method)(pair), str)
                return text
        return errors.get(plugin, "")
