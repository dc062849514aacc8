"""The mutable set of cluster objects."""

from __future__ import annotations

import pytest

from scheduler.api.objects import Node, Pod
from scheduler.simulate.world import ChangeError, find_nodes, near
from tests.builders import node, pod
from tests.simulate.whatif.worlds import world


def test_objects_keep_their_order_by_kind() -> None:
    changed = world(pod("b"), node("n2"), pod("a"), node("n1"))
    names = [item.metadata.name for item in changed.objects() if isinstance(item, Node | Pod)]
    assert names == ["b", "a", "n2", "n1"]


def test_put_keeps_the_position_and_put_last_moves_to_the_end() -> None:
    changed = world(pod("a"), pod("b"))
    changed.put(pod("a").on("n1").build())
    assert list(changed.pods) == [("default", "a"), ("default", "b")]
    changed.put_last(pod("a").build())
    assert list(changed.pods) == [("default", "b"), ("default", "a")]


def test_a_pod_without_a_namespace_is_in_default() -> None:
    changed = world(pod("a").namespace(""))
    assert list(changed.pods) == [("default", "a")]


def test_free_name_skips_taken_numbers() -> None:
    changed = world(pod("web-2"))
    assert [changed.free_name(Pod, "default", "web") for _ in range(3)] == ["web-1", "web-3", "web-4"]
    assert changed.free_name(Pod, "shop", "web") == "web-1"


def test_uids_are_unique() -> None:
    changed = world()
    assert changed.uid() != changed.uid()


def test_an_exact_name_takes_precedence_over_a_glob() -> None:
    changed = world(node("n[1]"), node("n1"))
    assert [found.metadata.name for found in find_nodes(changed, "n[1]")] == ["n[1]"]
    assert [found.metadata.name for found in find_nodes(changed, "n?")] == ["n1"]


def test_error_says_that_the_input_has_no_nodes() -> None:
    with pytest.raises(ChangeError, match="there is no node 'n1'; the input has none"):
        find_nodes(world(), "n1")


@pytest.mark.parametrize(
    ("name", "known", "hint"),
    [
        ("web", ["web-1", "wep", "other"], "; did you mean web-1 or wep?"),
        ("gpu", ["pool-gpu-1", "x"], "; did you mean pool-gpu-1?"),
        ("q", ["a", "b"], "; known names: a, b"),
        ("q", list("abcdefgh"), "; known names: a, b, c, d, e, and 3 more"),
        ("q", [], "; the input has none"),
    ],
)
def test_suggests_similar_names(name: str, known: list[str], hint: str) -> None:
    assert near(name, known) == hint
