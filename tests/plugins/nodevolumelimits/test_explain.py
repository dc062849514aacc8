"""The plugin's explanations."""

from __future__ import annotations

from tests.explain.whynot.descriptions import (
    NEW,
    said,
    small,
)
from tests.plugins.storage import DRIVER, claim, csi_node, volume


def test_volumes() -> None:
    full = (
        claim("c", volume="v"),
        volume("v", csi={"driver": DRIVER, "volumeHandle": "h"}),
        csi_node("a", {DRIVER: 0}),
    )
    waits = NEW.volume("v", persistentVolumeClaim={"claimName": "c"})
    assert said(waits, small("a"), objects=list(full)) == {"a": "takes no more volumes"}
