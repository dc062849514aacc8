"""The minimums of a gang and of its roles."""

from __future__ import annotations

import pytest

from scheduler.volcano.model.task import TaskStatus
from scheduler.volcano.session.plugin import Vote
from tests.volcano.plugins.fake_session import FakeSession


def test_a_job_with_too_few_pods_is_invalid():
    s = FakeSession()
    job, gang = s.job(minMember=2, minTaskMember={"ps": 1}), s.open("gang")
    assert gang.check_valid(job).reason == "NotEnoughPodsOfTask"
    s.task(job, role="ps")
    assert gang.check_valid(job).message.endswith("valid: 1, min: 2")
    s.task(job)
    assert gang.check_valid(job) is None


@pytest.mark.parametrize(
    ("status", "ready", "vote"),
    [("Pending", False, Vote.REJECT), ("Pipelined", False, Vote.PERMIT), ("Allocated", True, Vote.PERMIT)],
)
def test_other_members_do_not_replace_a_role(status, ready, vote):
    s = FakeSession()
    job, gang = s.job(minMember=2, minTaskMember={"ps": 1}), s.open("gang")
    s.bound(job, 2)
    job.move(s.task(job, role="ps"), TaskStatus(status), "")
    assert (gang.job_ready(job), gang.job_pipelined(job)) == (ready, vote)


def test_only_members_above_the_minimum_are_victims():
    s = FakeSession()
    elastic, exact = s.bound(s.job(minMember=2), 4), s.bound(s.job(minMember=2), 2)
    assert s.open("gang").reclaimable(s.task(s.job()), exact + elastic) == elastic[:2]
