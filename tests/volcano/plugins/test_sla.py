"""Deadlines of jobs."""

from __future__ import annotations

import pytest

from scheduler.api.volcano import SLA_WAITING_TIME
from scheduler.volcano.session.plugin import Vote
from tests.volcano.plugins.fake_session import FakeSession

KEY = "sla-waiting-time"


@pytest.mark.parametrize(
    ("annotations", "deadline"),
    [
        ({}, 70),
        ({KEY: "5s"}, 15),
        ({SLA_WAITING_TIME: "1h", KEY: "5s"}, 3610),
        ({SLA_WAITING_TIME: "soon", KEY: "-5s"}, 70),
    ],
)
def test_the_first_valid_waiting_time_applies(annotations, deadline):
    s = FakeSession()
    assert s.open("sla", {KEY: "1m"}).job_key(s.job(created=10, annotations=annotations)) == deadline


def test_only_overdue_jobs_are_permitted_and_the_next_deadline_starts_a_session():
    s = FakeSession()
    jobs, sla = [s.job(annotations={KEY: wait}) for wait in ("100s", "101s", "1h", "")], s.open("sla")
    assert [sla.job_pipelined(job) for job in jobs] == [Vote.PERMIT, *[Vote.ABSTAIN] * 3]
    assert sorted([*reversed(jobs)], key=sla.job_key) == jobs
    assert s.result.wake_at == 101
