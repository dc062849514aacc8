"""The interface through which the algorithm runs the stages of a decision, on the full path or the fast path."""

from __future__ import annotations

from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    from scheduler.cycle.decision import Int64s, TopScores
    from scheduler.framework.runtime.filtering import Selection


class DecisionPath(Protocol):
    """The stages of one decision, in call order. Each records its results and timings in the `Decision`."""

    def pre_filter(self) -> None:
        """Run PreFilter."""

    def filter(self) -> Selection | None:
        """Run Filter and return the nodes that pass.

        Return None if the pod's nominated or pinned node fits. It is then the only feasible node, and neither sampling
        nor `finish_filter` runs.
        """

    def finish_filter(self, sample: Selection) -> None:
        """Complete the Filter extension point for the sampled nodes."""

    def score(self) -> TopScores | Int64s | None:
        """Run PreScore and Score. Return the totals of the feasible nodes, or None if none are needed."""

    def finish(self) -> None:
        """Record metrics or score details, after the top-scoring nodes are selected."""
