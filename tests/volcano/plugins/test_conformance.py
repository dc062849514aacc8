"""Critical pods are not victims."""

from __future__ import annotations

from tests.volcano.plugins.fake_session import FakeSession


def test_pods_of_one_shape_differ_by_priority_class():
    s = FakeSession()
    job = s.job()
    tasks = [
        s.task(job, priorityClassName=name) for name in ("high", "system-node-critical", "system-cluster-critical")
    ]
    tasks += s.bound(s.job(namespace="kube-system"), 1)
    assert s.open("conformance").reclaimable(s.task(s.job()), tasks) == tasks[:1]
