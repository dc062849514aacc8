"""Borrowing and reclaiming, with and without a hierarchy."""

from __future__ import annotations

import pytest

from tests.volcano.plugins.fake_session import GPU, FakeSession, cpu, summary


def teams():
    """Return two teams that deserve 4 cores. Each has one queue that deserves 1 and two that deserve nothing."""
    s = FakeSession()
    s.queue("root")
    for team in "ab":
        s.queue(team, deserved=cpu(4), capability=cpu(6))
        s.queue(f"{team}1", parent=team, deserved=cpu(1))
        s.queue(f"{team}2", parent=team)
        s.queue(f"{team}3", parent=team)
    return s


def hierarchical(s, level=0):
    return s.open("capacity", {"ancestorReclaimLevel": level}, enableHierarchy=True)


def test_the_hold_names_the_ancestor_that_is_full():
    s = teams()
    s.bound(s.job("a1"), 6)
    task = s.task(s.job("a2"))
    assert summary(hierarchical(s).check_allocatable(s.queues["a2"], task)) == ("a", "capability", 7, 6)
    assert s.open("capacity").check_allocatable(s.queues["a2"], task) is None


def test_cousins_are_ordered_by_their_parents_opening_shares():
    s = teams()
    s.bound(s.job("a2"), 1)
    task, plugin = s.task(s.job("b1"), cpu(5)), hierarchical(s)
    plugin.on_allocate(task)
    assert [queue.name for queue in s.order.queues(["a1", "a2", "b1", "b2"]).drain()] == ["b2", "b1", "a1", "a2"]


def test_siblings_lose_tasks_before_cousins():
    s = teams()
    cousins, siblings, task = s.bound(s.job("b2"), 1, cpu(5)), s.bound(s.job("a2"), 1), s.task(s.job("a1"))
    assert hierarchical(s).reclaimable(task, cousins + siblings) == siblings + cousins


@pytest.mark.parametrize(
    ("level", "reclaimer", "victim", "count"),
    [
        (0, "a1", "b1", 4),
        (1, "a1", "b1", 1),
        (9, "a1", "b1", 1),
        (1, "b2", "b1", 4),
        (0, "b2", "b3", 5),
        (1, "b2", "b3", 0),
        (1, "b1", "b3", 5),
    ],
)
def test_ancestor_reclaim_level_limits_the_victims(level, reclaimer, victim, count):
    s = teams()
    tasks, task = s.bound(s.job(victim), 5), s.task(s.job(reclaimer))
    assert hierarchical(s, level).reclaimable(task, tasks) == tasks[::-1][:count]


def test_a_near_ancestor_lends_its_right_to_reclaim():
    s = teams()
    task = s.task(s.job("a1"), cpu(2))
    assert summary(hierarchical(s).check_preemptive(s.queues["a1"], task)) == ("a1", "deserved", 2, 1)
    assert hierarchical(s, 1).check_preemptive(s.queues["a1"], task) is None


def test_reclaiming_spares_guarantees_and_unrelated_resources():
    s = FakeSession()
    s.queue("q", guarantee=cpu(3))
    tasks, unrelated, task = s.bound(s.job("q"), 3, cpu(2)), s.bound(s.job("r"), 1, {GPU: "1"}), s.task(s.job())
    assert s.open("capacity").reclaimable(task, tasks + unrelated) == tasks[2:]


def test_without_a_root_every_queue_is_held():
    s = teams()
    tasks, task = s.bound(s.job("a2"), 1), s.task(s.job("a1"))
    del s.queues["root"]
    plugin = hierarchical(s)
    assert 'queue "root" does not exist' in plugin.check_allocatable(s.queues["a1"], task).message
    assert plugin.reclaimable(task, tasks) == []


@pytest.mark.parametrize(
    ("parent", "queue", "message"),
    [
        ("gone", "b1", 'the parent "gone" of queue "b" does not exist'),
        ("b2", "b1", 'the parents of queue "b" form a cycle'),
        ("root", "b", 'queue "b" is not a leaf'),
    ],
)
def test_a_misplaced_queue_is_held_and_loses_only_what_it_borrowed(parent, queue, message):
    s = teams()
    s.queue("b", parent=parent, deserved=cpu(1))
    tasks, task = s.bound(job := s.job(queue), 3), s.task(s.job("a1"))
    plugin = hierarchical(s)
    assert message in plugin.check_valid(job).message
    assert plugin.check_allocatable(s.queues["a1"], task) is None
    assert len(plugin.reclaimable(task, tasks)) == 2
