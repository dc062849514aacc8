"""Static binding and Immediate provisioning."""

from __future__ import annotations

import pytest

from scheduler.api.objects import PersistentVolume, PersistentVolumeClaim
from tests.simulate.admission.objects import DEFAULT, STORED, applied, csi_node, disk, host, new_claim, storage_class


def bindings(*items):
    return [
        each.spec.volume_name if each.status.phase == "Bound" else None
        for each in applied(*items).of(PersistentVolumeClaim).values()
    ]


def zones(world):
    terms = (each.spec.node_affinity.required.node_selector_terms[0] for each in world.of(PersistentVolume).values())
    return [term.match_expressions[0].values[0] for term in terms]


def test_each_claim_takes_the_smallest_volume_that_fits():
    assert bindings(disk("l", "9Gi"), disk("s", "1Gi"), disk("m"), *map(new_claim, "abc")) == ["m", "l", None]


def test_names_reservations_and_selectors_are_honored():
    volumes = (
        disk("any"),
        disk("named"),
        disk("held", claimRef={"namespace": "default", "name": "b"}),
        disk("ssd", meta={"labels": {"a": "b"}}),
    )
    claims = new_claim("a", volumeName="named"), new_claim("b"), new_claim("c", selector={"matchLabels": {"a": "b"}})
    assert bindings(*volumes, *claims, new_claim("d", volumeName="held")) == ["named", "held", "ssd", None]


@pytest.mark.parametrize(
    "other",
    [
        disk("v", volumeMode="Block"),
        disk("v", accessModes=["ReadOnlyMany"]),
        disk("v", storageClassName="slow"),
        storage_class(volumeBindingMode="WaitForFirstConsumer"),
        storage_class(provisioner="kubernetes.io/no-provisioner"),
    ],
)
def test_a_claim_without_a_match_stays_pending(other):
    assert bindings(other, new_claim()) == [None]


def test_a_claim_that_is_pending_in_the_cluster_is_not_provisioned():
    assert bindings(storage_class(meta=DEFAULT | STORED), new_claim(meta=STORED)) == [None]


def test_volumes_are_spread_by_ordinal_within_the_allowed_zones():
    items = host("m"), host("n", "b"), csi_node("m"), csi_node("n"), new_claim("db-0"), new_claim("db-1")
    free = applied(storage_class(), *items)
    assert (zones(free), [each.subject for each in free.findings]) == (["a", "b"], ["StorageClass fast"])
    fixed = applied(
        storage_class(allowedTopologies=[{"matchLabelExpressions": [{"key": "zone", "values": ["b"]}]}]), *items
    )
    assert (zones(fixed), fixed.findings) == (["b", "b"], [])
