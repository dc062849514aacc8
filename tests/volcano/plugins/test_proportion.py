"""Dividing the cluster by weight."""

from __future__ import annotations

import pytest

from tests.volcano.plugins.fake_session import FakeSession, cores, cpu, summary


def test_what_one_queue_cannot_use_goes_to_the_others():
    s = FakeSession(cpu="100")
    s.queue("a", weight=3)
    s.queue("b")
    s.queue("c", capability=cpu(10))
    s.queue("d", guarantee=cpu(5, memory="20"))
    s.queue("idle", weight=50)
    for name, count, memory in (("a", 80, "160"), ("b", 15, "100"), ("c", 40, "40"), ("d", 2, "8")):
        s.task(s.job(name), cpu(count, memory=memory))
    s.open("proportion").close()
    queues = s.result.queues.values()
    assert [cores(queue.deserved) for queue in queues] == pytest.approx([70, 15, 10, 5, 0])
    assert [queue.deserved.get("memory") for queue in queues] == [160, 100, 40, 20, 0]
    assert not any(queue.overused for queue in queues)


def test_a_queue_above_its_share_is_held_and_loses_the_excess():
    s = FakeSession()
    tasks, task = s.bound(s.job("a"), 8), s.task(s.job("b"), cpu(6))
    plugin = s.open("proportion")
    assert summary(plugin.check_overused(s.queues["a"])) == ("a", "deserved", 8, 5)
    assert summary(plugin.check_allocatable(s.queues["b"], task)) == ("b", "deserved", 6, 5)
    assert plugin.reclaimable(task, tasks) == tasks[:3]


def test_a_guarantee_overrides_a_smaller_capability():
    s = FakeSession()
    queue, task = s.queue("q", capability=cpu(1), guarantee=cpu(2)), s.task(s.job("q"), cpu(2))
    assert s.open("proportion").check_allocatable(queue, task) is None
