"""Quota enforcement."""

from __future__ import annotations

import pytest

from scheduler.simulate.admission.create import create
from scheduler.simulate.world import World
from tests.simulate.admission.objects import applied, new_claim, new_pod, outcome, quota, storage_class

RUNNING = new_pod("old", {"cpu": 1}, nodeName="n1")


@pytest.mark.parametrize(("recorded", "used"), [(0, 1), (1, 1), (2, 2)])
def test_usage_is_the_larger_of_status_and_known_pods(recorded, used):
    rejection = outcome(new_pod(requests={"cpu": 2}), RUNNING, quota({"cpu": 2}, {"cpu": recorded}))
    assert rejection.message == f"exceeded quota: q, requested: cpu=2, used: cpu={used}, limited: cpu=2"


def test_deleting_a_pod_frees_quota():
    world = applied(RUNNING, quota({"pods": 1}, {"pods": 1}))
    world.drop(RUNNING)
    assert create(World(world.objects()), new_pod())
    assert [bool(create(world, new_pod(name))) for name in "ab"] == [True, False]


def test_limited_resources_must_be_specified():
    assert outcome(new_pod(), quota({"limits.cpu": 1})).message == "failed quota: q: must specify limits.cpu for: c"


def test_claims_count_under_their_default_class():
    limit = quota({"fast.storageclass.storage.k8s.io/requests.storage": "4Gi"})
    world = applied(limit, storage_class(), *map(new_claim, "abc"))
    assert [each.subject for each in world.findings] == ["PersistentVolumeClaim default/c"]
