"""Feasible nodes and fit errors."""

import numpy as np

from scheduler.framework.status import Status, error, unresolvable, unschedulable
from scheduler.volcano.nodes.fit import Fit, Rejection

LIVE = np.array([True, True, True, False])


def rejects(status: Status, *rows: int) -> Rejection:
    return Rejection(status, np.isin(np.arange(4), rows))


def test_only_live_rows_without_a_rejection_are_feasible() -> None:
    fit = Fit(LIVE, [[], [rejects(unschedulable("port"), 1)]])
    assert fit.feasible.tolist() == [0, 2]
    assert [fit.passes(row) for row in range(4)] == [True, False, True, False]


def test_a_node_is_reported_only_by_the_first_stage_that_rejects_it() -> None:
    fit = Fit(LIVE, [[rejects(unschedulable("cpu"), 0, 1, 3)], [rejects(unresolvable("taint"), 1, 2)]])
    assert fit.message == "0/3 nodes are unavailable: 1 taint, 2 cpu."
    assert fit.resolvable.tolist() == [True, True, False, False]


def test_a_stage_reports_reasons_up_to_the_first_unresolvable_one() -> None:
    stage = [rejects(unschedulable("port"), 0, 1), rejects(unresolvable("zone"), 1), rejects(error("failed"), 1, 2)]
    fit = Fit(LIVE, [stage])
    assert fit.message == "0/3 nodes are unavailable: 1 failed, 1 zone, 2 port."
    assert fit.resolvable.tolist() == [True, False, False, False]


def test_the_message_for_an_empty_cluster_has_no_reasons() -> None:
    assert Fit(LIVE[:0], []).message == "0/0 nodes are unavailable"
