"""Provisioned and bound objects."""

from __future__ import annotations

from scheduler.api.claims import is_bound_to, is_fully_bound
from scheduler.simulate.storage.volumes import bound_pair, new_volume, node_segment
from tests.simulate.admission.objects import csi_node, host, new_claim


def test_a_segment_has_only_the_drivers_keys():
    assert [node_segment(driver, host("n"), csi_node("n")) for driver in ("csi", "nfs")] == [(("zone", "a"),), ()]


def test_a_binding_is_mutual():
    volume, claim = bound_pair(new_volume(new_claim(), "csi", ()), new_claim())
    assert (is_bound_to(volume, claim), is_fully_bound(claim), volume.spec.node_affinity) == (True, True, None)
