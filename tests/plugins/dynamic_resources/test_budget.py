"""The time limits of searches."""

from types import SimpleNamespace

import pytest

from scheduler.plugins.dynamic_resources import budget


@pytest.mark.parametrize(
    ("timeout", "node_seconds", "later", "allowed"),
    [(10, 1, 0, 10), (10, 9, 0, 0.1), (10, 9, 61, 10), (0, 1, 0, 60), (600, 1, 0, 60)],
)
def test_only_claims_that_were_too_hard_for_one_node_get_less_time(monkeypatch, timeout, node_seconds, later, allowed):
    now = [0.0]
    monkeypatch.setattr(budget, "time", SimpleNamespace(monotonic=lambda: now[0]))
    budgets = budget.Budgets(timeout)
    budgets.timed_out("claims", node_seconds)
    now[0] = later
    left = budgets.start("claims")
    now[0] = later + allowed * 0.99
    left.tick()
    now[0] = later + allowed * 1.01
    with pytest.raises(budget.SearchTimeoutError):
        left.tick()
