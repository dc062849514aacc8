"""Admission against a multiple of the cluster."""

from __future__ import annotations

import pytest

from scheduler.volcano.model.resource import Resource
from scheduler.volcano.model.result import GroupEvent
from scheduler.volcano.session.plugin import Vote
from tests.volcano.plugins.fake_session import FakeSession, cpu, summary


@pytest.mark.parametrize(("arguments", "idle"), [({}, 8), ({"overcommit-factor": 2}, 16)])
def test_groups_are_admitted_up_to_the_factor(arguments, idle):
    s = FakeSession()
    s.used = Resource.parse(cpu(4))
    s.job(phase="Inqueue", minResources=cpu(3))
    first, second = s.job(minResources=cpu(idle - 3)), s.job(minResources=cpu(1))
    plugin = s.open("overcommit", arguments)
    assert plugin.job_enqueueable(first) is Vote.PERMIT
    plugin.job_enqueued(first)
    assert summary(plugin.job_enqueueable(second)) == ("", "cluster", idle + 1, idle)
    assert s.result.events == [
        GroupEvent(second.key, "Normal", "Unschedulable", "resource in cluster is overused: overused cpu")
    ]
