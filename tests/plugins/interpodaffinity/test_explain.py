"""The plugin's explanations."""

from __future__ import annotations

from tests.builders import pod_term
from tests.explain.whynot.descriptions import (
    HOST,
    NEW,
    ZONE,
    on,
    said,
    small,
)


def test_affinity() -> None:
    waits = NEW.requires_pods(pod_term(ZONE, {"app": "db"}))
    assert said(waits, small("a").zone("z1")) == {"a": "has no pod with app=db in the same zone"}


def test_anti_affinity_of_either_side() -> None:
    away = pod_term(HOST, {"app": "web"})
    assert said(NEW.requires_pods(away, anti=True), small("a"), pods=[on("a", app="web")]) == {
        "a": "has a pod with app=web, which its anti-affinity excludes"
    }
    there = on("a").requires_pods(away, anti=True)
    assert said(NEW.label(app="web"), small("a"), pods=[there]) == {"a": "has a pod with anti-affinity to app=web"}
