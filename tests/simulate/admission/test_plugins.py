"""The default StorageClass, and changes to the configuration."""

from __future__ import annotations

from scheduler.simulate.admission.create import create
from tests.simulate.admission.objects import (
    DEFAULT,
    STORED,
    applied,
    limit_range,
    new_claim,
    new_pod,
    outcome,
    storage_class,
)


def test_the_newest_default_class_wins_then_the_first_name():
    classes = storage_class("a", DEFAULT | STORED), storage_class("c"), storage_class("b"), storage_class("aa", {})
    assert outcome(new_claim(), *classes).spec.storage_class_name == "b"


def test_an_empty_class_is_kept():
    assert outcome(new_claim(storageClassName=""), storage_class()).spec.storage_class_name == ""


def test_a_new_limit_range_applies_to_the_next_replica():
    world = applied(new_pod("a"))
    world.put(limit_range(default={"cpu": 1}))
    assert create(world, new_pod("b")).spec.containers[0].resources.requests == {"cpu": "1"}
