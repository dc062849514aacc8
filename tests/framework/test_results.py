"""Result types."""

import numpy as np

from scheduler.framework import interface, results


def test_array_types_exist_at_run_time():
    assert interface.Scores is results.Scores
    assert interface.Codes is results.Codes


def test_normalized_scores_are_the_weighted_scores_without_the_weight():
    assert results.PluginScores("A", np.array([1, 2]), np.array([150, 300]), 3).normalized.tolist() == [50, 100]
