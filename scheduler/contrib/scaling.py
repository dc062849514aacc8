"""Scales raw scores between their lowest and highest value."""

from __future__ import annotations

import numpy as np

from scheduler import sdk

_SAFE_SPAN = 2**63 // sdk.MAX_NODE_SCORE


def min_max(scores: sdk.Scores, lowest_score: int = 0) -> sdk.Scores:
    """Map the lowest score to `lowest_score` and the highest to 100. Equal scores all become `lowest_score`."""
    lowest, highest = (int(scores.min()), int(scores.max())) if len(scores) else (0, 0)
    if lowest == highest:
        return np.full(len(scores), lowest_score, np.int64)
    exact = scores if highest - lowest < _SAFE_SPAN else scores.astype(object)
    scaled = (exact - lowest) * (sdk.MAX_NODE_SCORE - lowest_score) // (highest - lowest) + lowest_score
    return np.asarray(scaled, np.int64)
