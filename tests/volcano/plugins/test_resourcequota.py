"""Admission against the namespace's quotas."""

from __future__ import annotations

import pytest

from scheduler.volcano.kinds import RESOURCE_QUOTAS
from scheduler.volcano.session.plugin import Vote
from tests.volcano.plugins.fake_session import FakeSession, cpu, summary


def test_groups_of_one_session_share_the_quota():
    s = FakeSession()
    s.store(RESOURCE_QUOTAS, "loose", status={"hard": cpu(99)})
    s.store(RESOURCE_QUOTAS, "team", status={"hard": cpu(4), "used": cpu("1500m")})
    first, plugin = s.job(minResources=cpu("2500m")), s.open("resourcequota")
    plugin.job_enqueued(s.job(namespace="other", minResources=cpu(9)))
    plugin.job_enqueued(s.job())
    assert plugin.job_enqueueable(first) is Vote.PERMIT
    plugin.job_enqueued(first)
    hold = plugin.job_enqueueable(s.job(minResources=cpu(1)))
    assert summary(hold) == ("", "quota", 5, 4)
    assert hold.message.endswith("requested: cpu=1, used: cpu=1500m, limited: cpu=4 (ResourceQuota team)")
    assert plugin.job_enqueueable(s.job(namespace="other", minResources=cpu(9))) is Vote.PERMIT


@pytest.mark.parametrize(("name", "permitted"), [("cpu", True), ("requests.cpu", False), ("count/pods", False)])
def test_names_match_exactly(name, permitted):
    s = FakeSession()
    s.store(RESOURCE_QUOTAS, "team", status={"hard": {"requests.cpu": "1", "count/pods": "1"}})
    assert (s.open("resourcequota").job_enqueueable(s.job(minResources={name: "2"})) is Vote.PERMIT) == permitted
