"""The plugin's explanations."""

from __future__ import annotations

from tests.explain.whynot.descriptions import (
    NEW,
    on,
    said,
    small,
)


def test_ports() -> None:
    waits = NEW.host_port(80).host_port(443)
    nodes = small("a"), small("b")
    pods = [on("a").host_port(80), on("b").host_port(80).host_port(443)]
    assert said(waits, *nodes, pods=pods) == {
        "a": "has host port 80/TCP taken",
        "b": "has host port 80/TCP and 443/TCP taken",
    }
