"""The plugin's explanations."""

from __future__ import annotations

from tests.explain.whynot.descriptions import (
    WITH_CLAIM,
    said,
    small,
)
from tests.plugins.storage import claim, storage_class, volume


def test_out_of_reach_by_the_volumes_node_affinity() -> None:
    bound = claim("data", volume="v"), volume("v", node="b")
    assert said(WITH_CLAIM, small("a").zone("zone-a"), objects=list(bound)) == {
        "a": "is out of reach of volume v of claim data"
    }


def test_no_volume_for_a_claim() -> None:
    objects = claim("data"), storage_class(provisioner="kubernetes.io/no-provisioner")
    assert said(WITH_CLAIM, small("a").zone("zone-a"), objects=list(objects)) == {"a": "has no volume for claim data"}
