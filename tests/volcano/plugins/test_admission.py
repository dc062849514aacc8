"""What an admitted job reserves, and which resources a limit applies to."""

from __future__ import annotations

import pytest

from scheduler.volcano.model.resource import Resource
from scheduler.volcano.plugins.admission import overflow, reserved_by
from tests.volcano.plugins.fake_session import GPU, FakeSession, cpu


@pytest.mark.parametrize(
    ("phase", "bound", "gated", "expected"),
    [
        ("Pending", 0, 0, 0),
        ("Inqueue", 1, 0, 4),
        ("Inqueue", 1, 3, 1),
        ("Running", 2, 0, 3),
        ("Running", 1, 0, 0),
        ("Running", 6, 0, 0),
    ],
)
def test_reservation(phase, bound, gated, expected):
    s = FakeSession()
    job = s.job(phase=phase, minMember=2, minResources={"cpu": "5", "ephemeral-storage": "1"})
    s.bound(job, bound)
    for _ in range(gated):
        s.task(job, schedulingGates=[{"name": "wait"}])
    assert reserved_by(job) == Resource.parse(cpu(expected))


def test_only_requested_resources_overflow():
    used, request = Resource({"cpu": 1, "memory": 9}), Resource({"cpu": 1, "pods": 1, GPU: 1})
    assert overflow(used, request, Resource({"cpu": 2})) == {GPU: 1}
