"""The lifetime of ephemeral claims."""

from __future__ import annotations

from scheduler.api.objects import PersistentVolume, PersistentVolumeClaim
from scheduler.simulate.admission.create import create
from scheduler.simulate.storage.ephemeral import delete_pod
from tests.simulate.admission.objects import SCRATCH, applied, new_claim, new_pod, storage_class


def test_claim_and_volume_are_deleted_with_the_pod():
    world = applied(storage_class(), new_pod(volumes=SCRATCH))
    assert world.of(PersistentVolumeClaim)["default", "p-tmp"].status.phase == "Bound"
    delete_pod(world, world.pods["default", "p"])
    assert world.of(PersistentVolumeClaim) == world.of(PersistentVolume) == {}


def test_a_recreated_pod_gets_a_new_claim():
    world = applied(new_pod(volumes=SCRATCH))
    world.drop(world.pods["default", "p"])
    create(world, new_pod(meta={"uid": "second"}, volumes=SCRATCH))
    assert world.of(PersistentVolumeClaim)["default", "p-tmp"].metadata.owner_references[0].uid == "second"


def test_an_unrelated_claim_with_the_same_name_is_kept():
    world = applied(new_claim("p-tmp"), new_pod(volumes=SCRATCH))
    delete_pod(world, world.pods["default", "p"])
    assert list(world.of(PersistentVolumeClaim)) == [("default", "p-tmp")]
