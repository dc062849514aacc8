"""The LeastStranded score plugin. The method is in docs/gpu-packing.md."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np

from scheduler import sdk
from scheduler.contrib.least_stranded import wording
from scheduler.contrib.least_stranded.losses import ALL_WEIGHTS, Losses
from scheduler.contrib.least_stranded.shapes import claims_of, own_shape
from scheduler.contrib.least_stranded.usable import NODE
from scheduler.sdk.devices import DEVICE_KINDS

if TYPE_CHECKING:
    from collections.abc import Callable

_RAW_NODE: Final = 10_000_000
"""The raw score that is lost with all of the largest node."""
_STEPS: Final = np.array([0, *np.geomspace(100, _RAW_NODE, sdk.MAX_NODE_SCORE - 1)])
"""A node loses one point for each step by which it is behind the best: 20 points for ten times the difference."""


class LeastStranded(sdk.ScorePlugin, sdk.ScoreExplainer):
    """Scores a node by the capacity that the running and pending pods' shapes could no longer use there."""

    name = "LeastStranded"
    watches = DEVICE_KINDS
    per_cycle = True
    sees_labels = False
    normalizes = True
    bounded = True

    def __init__(self, args: object, handle: sdk.Handle) -> None:
        del args
        self._losses = Losses(handle)

    def score(self, cycle: sdk.Cycle, nodes: sdk.NodeView) -> sdk.Scores:
        """Return each node's loss as a negative number."""
        claims = [claim for claim in claims_of(cycle.pod, cycle.state) if claim.status.allocation is None]
        lost = self._losses.of(own_shape(cycle.pod, claims), nodes.indices)
        return lost.astype(np.int64) // -(NODE * ALL_WEIGHTS // _RAW_NODE)

    def normalize(self, cycle: sdk.Cycle, scores: sdk.Scores) -> sdk.Scores:
        """Give 100 points to the best nodes only, and 0 to one that strands a whole node more."""
        del cycle
        return _points(scores)

    def normalizer(self, cycle: sdk.Cycle) -> Callable[[sdk.Scores], sdk.Scores]:
        """Return the normalization function, which is the same in every cycle."""
        del cycle
        return _points

    def describe_scores(self, pair: sdk.ScorePair) -> str:
        """Say what the pod would take away on the worse node."""
        return wording.difference(self._losses, pair)

    def score_note(self, pair: sdk.ScorePair) -> str:
        """Say what the first node preserves, compared with the worst node on which the pod fits."""
        return wording.preserved(self._losses, pair)


def _points(scores: sdk.Scores) -> sdk.Scores:
    if not len(scores):
        return scores
    behind: sdk.Scores = scores.max() - scores
    return sdk.MAX_NODE_SCORE - _STEPS.searchsorted(behind).astype(np.int64)
