"""The plugin's explanations."""

from __future__ import annotations

from tests.explain.whynot.descriptions import (
    WITH_CLAIM,
    ZONE,
    said,
    small,
)
from tests.plugins.storage import claim, volume


def test_outside_the_zone_that_a_label_of_the_volume_names() -> None:
    bound = claim("data", volume="v"), volume("v", labels={ZONE: "zone-b"})
    assert said(WITH_CLAIM, small("a").zone("zone-a"), objects=list(bound)) == {
        "a": "is outside zone-b, where volume v of claim data is"
    }
