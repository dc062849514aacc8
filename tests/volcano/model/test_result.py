"""Differences between the results of two sessions."""

from scheduler.volcano.model.result import changed_keys


def test_values_are_compared_by_identity():
    same = [0]
    before, after = {"same": same, "equal": [1], "gone": [2]}, {"same": same, "equal": [1], "new": [3]}
    assert changed_keys(before, after) == ["equal", "new", "gone"]
