"""Totals that follow single jobs."""

from scheduler.volcano.model.resource import EMPTY, Resource
from scheduler.volcano.model.roster import Roster, Sum
from tests.volcano.plugins.fake_session import GPU, FakeSession, cores, cpu


def test_a_huge_term_leaves_no_trace():
    total, small, huge = Sum(), Resource.parse(cpu("1m")), Resource.parse({"cpu": "1e30", GPU: "1"})
    for term, sign in ((huge, 1), (small, 1), (EMPTY, 1), (huge, -1), (Resource({}), -1)):
        total.add(term, sign)
    assert total.value() == small


def test_a_job_takes_its_usage_to_another_queue():
    s = FakeSession()
    s.bound(job := s.job("a", minResources=cpu(3), phase="Inqueue"), 2)
    roster = Roster.of(s.jobs)
    job.queue = "b"
    roster.put(job)
    ((name, usage),) = roster.usage.items()
    assert (name, cores(usage.allocated.value()), cores(usage.reserved.value())) == ("b", 2, 1)
    roster.drop(job.key)
    assert (roster, roster.usage, roster.admitted.value()) == ({}, {}, EMPTY)


def test_only_hides_the_pending_work_of_other_jobs():
    s = FakeSession()
    first, _ = s.task(s.job()), s.task(s.job(), cpu(4))
    roster = Roster.of(s.jobs)
    assert (len(roster.unplaced()), cores(roster.pending("default"))) == (2, 5)
    roster.only = {first.job, "ns/absent"}
    assert (list(roster.unplaced()), cores(roster.pending("default"))) == ([first.job], 1)
