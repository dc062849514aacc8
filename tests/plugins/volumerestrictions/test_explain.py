"""The plugin's explanations."""

from __future__ import annotations

from tests.explain.whynot.descriptions import (
    WITH_CLAIM,
    on,
    said,
    small,
)
from tests.plugins.storage import claim, uses, volume


def test_names_the_exclusive_claim():
    objects = [claim("data", volume="v", accessModes=["ReadWriteOncePod"]), volume("v")]
    holder = on("a").set("spec.volumes", uses("data"))
    assert said(WITH_CLAIM, small("a"), pods=[holder], objects=objects) == {
        "a": "can't take claim data, which another pod uses exclusively"
    }
