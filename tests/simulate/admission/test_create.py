"""Creating the objects of an input."""

from __future__ import annotations

from scheduler.api.objects import PersistentVolume, PersistentVolumeClaim
from scheduler.simulate.admission.create import create
from tests.simulate.admission.objects import (
    SCRATCH,
    STORED,
    applied,
    limit_range,
    new_claim,
    new_pod,
    quota,
    storage_class,
)


def test_stored_pods_are_unchanged_and_keep_their_position():
    stored = new_pod("b", meta=STORED)
    first, second = applied(new_pod("a"), stored, limit_range(default={"cpu": 1})).pods.values()
    assert (first.spec.containers[0].resources.requests, second) == ({"cpu": "1"}, stored)


def test_generated_names_are_unique():
    world = applied(new_pod("p-bbbbc"))
    assert create(world, new_pod("", meta={"generateName": "p-"})).metadata.name == "p-bbbbd"


def test_a_rejected_pod_leaves_only_a_finding():
    world = applied(quota({"pods": 0}), new_pod(volumes=SCRATCH))
    assert (world.pods, world.of(PersistentVolumeClaim)) == ({}, {})
    assert [(each.kind, each.subject, each.pods) for each in world.findings] == [("NotCreated", "Pod default/p", 1)]


def test_a_stored_claim_gets_a_new_default_class():
    assert applied(new_claim(meta=STORED), storage_class()).of(PersistentVolume)
