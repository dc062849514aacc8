"""Victims under disruption budgets."""

from __future__ import annotations

from scheduler.volcano.kinds import DISRUPTION_BUDGETS
from tests.volcano.plugins.fake_session import FakeSession


def budget(s, label, allowed, namespace="ns", **status):
    spec = {"selector": {"matchLabels": {label: "x"}}}
    s.store(DISRUPTION_BUDGETS, label, namespace, spec=spec, status={"disruptionsAllowed": allowed, **status})


def test_each_list_gets_the_whole_budget_and_disrupted_pods_are_free():
    s = FakeSession()
    tasks = s.bound(s.job(), 3, labels={"a": "x"})
    budget(s, "a", 1, disruptedPods={tasks[0].pod.name: "2026-01-01T00:00:00Z"})
    budget(s, "a", 0, "other")
    pdb, preemptor = s.open("pdb"), s.task(s.job())
    assert pdb.preemptable(preemptor, tasks) == tasks[:2]
    assert pdb.reclaimable(preemptor, tasks[2:]) == tasks[2:]


def test_a_protected_pod_is_charged_to_all_its_budgets():
    s = FakeSession()
    tasks = [s.task(s.job(), labels=dict.fromkeys(keys, "x")) for keys in ("ab", "b", "c")]
    budget(s, "a", 0)
    budget(s, "b", 1)
    assert s.open("pdb").preemptable(s.task(s.job()), tasks) == tasks[2:]


def test_a_pod_without_labels_is_never_a_victim():
    s = FakeSession()
    assert s.open("pdb").preemptable(s.task(s.job()), s.bound(s.job(), 1)) == []
