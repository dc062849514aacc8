"""A chaos run attributes each lost lease to what hindered that leader's last renewals."""

from __future__ import annotations

import pytest

from e2e.chaos.faults import DISRUPTIONS
from e2e.chaos.history import Exit, Hindrance, Lease, LeaseLost
from e2e.chaos.lease_losses import API_SLOW, HARNESS_BUSY, REPLICA_STARVED, UNEXPLAINED, explain


def hindered(cause, start, seconds, process="a"):
    return Hindrance(start, process, cause, seconds)


CASES = {
    "nothing": ([], UNEXPLAINED, {}),
    "before the last renewal": ([hindered(API_SLOW, 5, 4)], UNEXPLAINED, {}),
    "another process": ([hindered("sigstop", 10, 3, "b")], UNEXPLAINED, {}),
    "a leader fault, however short": (
        [hindered(REPLICA_STARVED, 10, 2), hindered("sigstop", 12, 1)],
        "sigstop",
        {REPLICA_STARVED: 2, "sigstop": 1},
    ),
    "the longest of the others": (
        [hindered("renewal-hung-once", 10, 1), hindered(REPLICA_STARVED, 11, 9)],
        REPLICA_STARVED,
        {REPLICA_STARVED: 2, "renewal-hung-once": 1},
    ),
    "a slow last renewal uses up its own term": (
        [hindered(API_SLOW, 8.8, 1.2), hindered("renewal-hung-once", 10.2, 1.5)],
        "renewal-hung-once",
        {"renewal-hung-once": 1.5, API_SLOW: 1.2},
    ),
    "a proxy that stands still is no slow API server": (
        [hindered(API_SLOW, 10, 3), hindered(HARNESS_BUSY, 10.5, 2)],
        HARNESS_BUSY,
        {HARNESS_BUSY: 2, API_SLOW: 1},
    ),
}


@pytest.mark.parametrize(("hindrances", "cause", "seconds"), CASES.values(), ids=CASES.keys())
def test_the_cause_of_a_lost_lease(hindrances, cause, seconds):
    (loss,) = explain([Lease(10, 1, "a"), LeaseLost(13, "a"), *hindrances], DISRUPTIONS)
    assert (loss.cause, loss.seconds) == (cause, pytest.approx(seconds))


@pytest.mark.parametrize("line", [[LeaseLost(13, "a")], []], ids=["logged", "log blocked"])
def test_a_loss_counts_once_with_or_without_its_log_line(line):
    history = [Lease(10, 1, "a"), *line, Exit(14, "a", 1), Lease(16, 2, "b"), Exit(20, "b", 0), Exit(21, "standby", 1)]
    assert [loss.process for loss in explain(history, DISRUPTIONS)] == ["a"]


def test_a_renewal_that_landed_too_late_does_not_hide_the_cause():
    history = [Lease(10, 1, "a"), hindered(HARNESS_BUSY, 10.2, 3), Lease(13.3, 2, "a"), LeaseLost(13.4, "a")]
    assert [loss.cause for loss in explain(history, DISRUPTIONS)] == [HARNESS_BUSY]
