"""Dominant shares of jobs."""

from __future__ import annotations

from tests.volcano.plugins.fake_session import FakeSession, cpu


def test_the_share_follows_the_dominant_resource():
    s = FakeSession()
    job = s.job()
    s.bound(job, 2)
    task, drf = s.task(job, cpu(1, memory="200")), s.open("drf")
    assert drf.job_key(job) == 0.2
    drf.on_allocate(task)
    assert drf.job_key(job) == 0.5
    drf.on_deallocate(task)
    drf.close()
    assert s.result.job_shares == {job.key: 0.2}


def test_preemption_stops_at_equal_shares():
    s = FakeSession()
    tasks, preemptor = s.bound(s.job(), 5), s.task(s.job(), cpu(3))
    assert s.open("drf").preemptable(preemptor, tasks) == tasks[:2]
