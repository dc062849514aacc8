"""Selecting nodes by name, glob or label selector."""

from __future__ import annotations

import pytest

from scheduler.simulate.whatif.selection import matches, parse_selector
from scheduler.simulate.world import ChangeError
from tests.builders import node
from tests.simulate.whatif.worlds import world

NODES = (node("a1").label(pool="a", disk="ssd"), node("a2").label(pool="a"), node("b1").label(pool="b"))


@pytest.mark.parametrize(
    ("text", "names"),
    [
        ("a1", ["a1"]),
        ("a*", ["a1", "a2"]),
        ("pool=a", ["a1", "a2"]),
        ("pool==a", ["a1", "a2"]),
        ("pool!=a", ["b1"]),
        ("pool in (a, b)", ["a1", "a2", "b1"]),
        ("pool notin (a)", ["b1"]),
        ("pool=a,disk", ["a1"]),
        ("pool=a,!disk", ["a2"]),
        ("pool in (a,b),disk=ssd", ["a1"]),
    ],
)
def test_selects_matching_nodes(text: str, names: list[str]) -> None:
    assert [found.metadata.name for found in matches(world(*NODES), text)] == names


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("pool=c", "no node has labels that match 'pool=c'$"),
        ("poll=a", "no node has labels that match 'poll=a'; did you mean pool"),
        ("pool=a disk", "a comma is missing before 'disk'"),
        ("=a", "is not a label selector"),
        ("pool=" + "x" * 64, "must be no more than 63"),
    ],
)
def test_rejects_invalid_or_unmatched_selectors(text: str, problem: str) -> None:
    with pytest.raises(ChangeError, match=problem):
        matches(world(*NODES), text)


def test_parses_kubectl_set_operators() -> None:
    assert str(parse_selector("a in (b,c),d notin (e),!f,g")) == "a in (b,c),d notin (e),!f,g"
