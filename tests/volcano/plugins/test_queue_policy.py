"""What proportion and capacity have in common."""

from __future__ import annotations

import pytest

from scheduler.volcano.model.result import Hold
from scheduler.volcano.session.plugin import Vote
from tests.volcano.plugins.fake_session import FakeSession, cpu, summary

pytestmark = pytest.mark.parametrize("name", ["proportion", "capacity"])


def test_admission_counts_reservations_but_not_elastic_tasks(name):
    s = FakeSession()
    s.queue("q", capability=cpu(5))
    s.bound(s.job("q", phase="Running", minResources=cpu(2)), 5)
    first, second = s.job("q", minResources=cpu(3)), s.job("q", minResources=cpu(1))
    plugin = s.open(name)
    assert plugin.job_enqueueable(first) is Vote.PERMIT
    plugin.job_enqueued(first)
    assert summary(plugin.job_enqueueable(second)) == ("q", "capability", 6, 5)
    assert [event.message for event in s.result.events] == ["queue resource quota insufficient: insufficient cpu"]


def test_allocations_count_until_they_are_undone(name):
    s = FakeSession()
    queue, job = s.queue("q", capability=cpu(3)), s.job("q")
    first, second = s.task(job, cpu(2)), s.task(job, cpu(2))
    plugin = s.open(name)
    plugin.on_allocate(first)
    assert summary(plugin.check_allocatable(queue, second)) == ("q", "capability", 4, 3)
    plugin.on_deallocate(first)
    assert plugin.check_allocatable(queue, second) is None


def test_a_closed_queue_takes_nothing(name):
    s = FakeSession()
    queue, job = s.queue("q", "Closing"), s.job("q", minResources=cpu(1))
    task, plugin = s.task(job), s.open(name)
    holds = {plugin.job_enqueueable(job), plugin.check_allocatable(queue, task), plugin.check_preemptive(queue, task)}
    assert holds == {Hold('queue "q" is not open: its state is Closing', queue="q", limit="closed")}
