"""Parsing what-if changes from the command line."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest

from scheduler.simulate.whatif.nodes import AddNodes, RemoveTaint
from scheduler.simulate.whatif.parse import parse_add_nodes, parse_remove_taint, parse_scale
from scheduler.simulate.whatif.scale import Scale
from scheduler.simulate.world import ChangeError

if TYPE_CHECKING:
    from collections.abc import Callable


@pytest.mark.parametrize(
    ("parse", "text", "change"),
    [
        (parse_add_nodes, "3=n1", AddNodes(3, "n1")),
        (parse_scale, "deployment/web=5", Scale("Deployment", "", "web", 5)),
        (parse_scale, "deploy/shop/web=5", Scale("Deployment", "shop", "web", 5)),
        (parse_scale, "deployment.apps/web=0", Scale("Deployment", "", "web", 0)),
        (parse_scale, "sts/db=2", Scale("StatefulSet", "", "db", 2)),
        (parse_scale, "StatefulSet/db=2", Scale("StatefulSet", "", "db", 2)),
        (parse_scale, "job/load=2", Scale("Job", "", "load", 2)),
        (parse_remove_taint, "n1:dedicated", RemoveTaint("n1", "dedicated")),
        (
            parse_remove_taint,
            "pool=a:example.com/x:NoExecute",
            RemoveTaint("pool=a", "example.com/x", "NoExecute"),
        ),
    ],
)
def test_parses_valid_changes(parse: Callable[[str], object], text: str, change: object) -> None:
    assert parse(text) == change


@pytest.mark.parametrize(
    ("parse", "text", "problem"),
    [
        (parse_add_nodes, "n1", "--add-nodes n1: write N=NODE"),
        (parse_add_nodes, "-1=n1", "write N=NODE"),
        (parse_add_nodes, "x=n1", "write N=NODE"),
        (parse_add_nodes, "3=", "write N=NODE"),
        (parse_scale, "web=5", "write KIND/NAME=N"),
        (parse_scale, "deployment/web", "write KIND/NAME=N"),
        (parse_scale, "deployment/web=many", "write KIND/NAME=N"),
        (parse_scale, "deployment//web=5", "write KIND/NAME=N"),
        (parse_scale, "deploymnt/web=5", "'deploymnt' cannot be scaled; did you mean deployment"),
        (parse_remove_taint, "n1", "write NODES:KEY"),
        (parse_remove_taint, "n1:", "write NODES:KEY"),
        (parse_remove_taint, "n1:a:Never", "write NODES:KEY"),
    ],
)
def test_rejects_invalid_changes(parse: Callable[[str], object], text: str, problem: str) -> None:
    with pytest.raises(ChangeError, match=problem):
        parse(text)


def test_added_nodes_may_differ_in_labels_and_resources() -> None:
    change = parse_add_nodes("2=n1,example.com/disk=ssd,allocatable.nvidia.com/gpu=8")
    assert (change.count, change.like) == (2, "n1")
    assert (change.labels, change.allocatable) == ({"example.com/disk": "ssd"}, {"nvidia.com/gpu": "8"})


@pytest.mark.parametrize("difference", ["ssd", "disk=not valid", "=x", "allocatable.cpu=lots", "allocatable.cpu=-1"])
def test_an_invalid_difference_of_added_nodes_is_refused(difference: str) -> None:
    with pytest.raises(ChangeError, match="--add-nodes 1=n1,"):
        parse_add_nodes(f"1=n1,{difference}")
