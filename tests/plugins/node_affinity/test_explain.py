"""The plugin's explanations."""

from __future__ import annotations

from tests.builders import expression, term
from tests.explain.whynot.descriptions import (
    NEW,
    said,
    small,
)


class TestNodeAffinity:
    def test_the_selector_is_named(self) -> None:
        assert said(NEW.node_selector(disk="ssd", zone="a"), small("a")) == {
            "a": "does not match nodeSelector disk=ssd,zone=a"
        }

    def test_the_affinity_too(self) -> None:
        affine = NEW.requires_node(term(expression("disk", "In", "ssd")))
        assert said(affine, small("a")) == {"a": "does not match the pod's node affinity"}
        assert said(affine.node_selector(x="y"), small("a")) == {
            "a": "does not match nodeSelector x=y and node affinity"
        }
