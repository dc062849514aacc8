"""Job priority counts between jobs, and task priority within one."""

from __future__ import annotations

from tests.volcano.plugins.fake_session import FakeSession


def test_victims_and_order():
    s = FakeSession()
    own, equal, lower = s.job(), s.job(), s.job()
    lower.priority = -1
    preemptor = s.task(own, priority=5)
    victims = s.bound(own, 1, priority=4) + s.bound(lower, 1, priority=9)
    safe = s.bound(own, 1, priority=5) + s.bound(equal, 1, priority=0)
    plugin = s.open("priority")
    assert plugin.preemptable(preemptor, safe + victims) == victims
    assert plugin.job_key(own) < plugin.job_key(lower)
    assert plugin.task_key(preemptor) < plugin.task_key(victims[0])
    assert [plugin.job_starving(job) for job in (own, equal)] == [True, False]
