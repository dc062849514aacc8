"""The static per-field rules of anonymization.

The trimming tests check that every field has a rule.
"""

from __future__ import annotations

import pytest

from scheduler.simulate.snapshot.fields import KEPT, SIMPLE
from scheduler.simulate.snapshot.pseudonyms import Collected
from scheduler.simulate.snapshot.renames import Renames
from scheduler.simulate.snapshot.trimming import LEFT_OUT

SECRET = "acme-payments"


def written(field: str) -> object:
    """Return the anonymized value of a string in this field."""
    collected = Collected()
    Renames(collected).table()[field](None, SECRET)
    return Renames(collected.pseudonyms()).table()[field](None, SECRET)


@pytest.mark.parametrize("field", sorted(SIMPLE))
def test_real_names_are_not_written(field: str) -> None:
    assert "acme" not in str(written(field))
    assert "payments" not in str(written(field))


@pytest.mark.parametrize("field", sorted(SIMPLE))
def test_an_empty_name_stays_empty(field: str) -> None:
    assert Renames(Collected()).table()[field](None, "") == ""


def test_a_name_has_the_same_pseudonym_in_all_fields() -> None:
    """For example, a claim has the same pseudonym in its pod, in itself and in its bound volume."""
    nodes = ["PodSpec.node_name", "PodStatus.nominated_node_name", "VolumeAttachmentSpec.node_name"]
    classes = [
        "PersistentVolumeClaimSpec.storage_class_name",
        "PersistentVolumeSpec.storage_class_name",
        "CSIStorageCapacity.storage_class_name",
    ]
    volumes = ["PersistentVolumeClaimSpec.volume_name", "VolumeAttachmentSource.persistent_volume_name"]
    for fields, name in ((nodes, "node-1"), (classes, "storageclass-1"), (volumes, "persistentvolume-1")):
        assert {written(field) for field in fields} == {name}


def test_references_match_the_pseudonyms_of_their_objects() -> None:
    """References use the same kinds of names as metadata.name, so that they still resolve."""
    for field, kind in (
        ("PodSpec.node_name", "Node"),
        ("ObjectMeta.namespace", "Namespace"),
        ("PersistentVolumeClaimVolumeSource.claim_name", "PersistentVolumeClaim"),
        ("PersistentVolumeSpec.storage_class_name", "StorageClass"),
        ("PersistentVolumeClaimSpec.volume_name", "PersistentVolume"),
    ):
        collected = Collected()
        renames = Renames(collected)
        renames.kind = kind
        renames.table()["ObjectMeta.name"](None, SECRET)
        known = Renames(collected.pseudonyms())
        known.kind = kind
        assert known.table()[field](None, SECRET) == known.table()["ObjectMeta.name"](None, SECRET)


def test_kept_fields_hold_no_cluster_specific_names() -> None:
    """Only kinds, operators, phases, amounts, times and drivers are kept, and no name that users choose."""
    named = [field for field in KEPT if field.rpartition(".")[2] in ("name", "namespace", "uid", "node_name")]
    assert named == ["CSINodeDriver.name"]


def test_kept_renamed_and_omitted_fields_are_disjoint() -> None:
    assert not KEPT & SIMPLE.keys()
    assert not KEPT & LEFT_OUT
    assert not SIMPLE.keys() & LEFT_OUT
