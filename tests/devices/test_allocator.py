"""Searches are shared between nodes that are equal in what the claims read, and continue after an interruption."""

import pytest

from scheduler.devices.search import Search
from scheduler.devices.state import devices_of
from tests.fakes.devices import DRIVER, allocated, claim, cluster_with, exactly, puzzle, resource_slice, selectors

WANTED = claim(
    "c",
    exactly(count=2, selectors=selectors(f'device.attributes["{DRIVER}"].slot < 100')),
    constraints=[{"matchAttribute": f"{DRIVER}/parent"}],
)


def cards(node, parents, first_slot=0):
    """Return a slice in which the names, serial numbers and parents are those of no other node."""
    devices = [
        {
            "name": f"{node}-{index}",
            "attributes": {
                "serial": {"string": f"{node}{index}"},
                "parent": {"string": f"{node}{parent}"},
                "slot": {"int": first_slot + index},
            },
        }
        for index, parent in enumerate(parents)
    ]
    return resource_slice(node, devices, generation=ord(node))


@pytest.mark.parametrize(
    ("objects", "on_b", "searches"),
    [
        ([cards("b", "xyy")], ["b-1", "b-2"], 1),
        ([cards("b", "zxx", first_slot=10)], ["b-1", "b-2"], 1),
        ([cards("b", "xxy")], ["b-0", "b-1"], 2),
        ([cards("b", "xyy", first_slot=98)], [], 2),
        ([cards("b", "xyy"), claim("old", status=allocated("b", "b-1"))], [], 2),
    ],
    ids=["other identifiers", "other values", "other grouping", "other selector results", "other use"],
)
def test_nodes_share_a_search_unless_the_claim_can_tell_them_apart(objects, on_b, searches):
    cluster = cluster_with(cards("a", "xyy"), *objects, nodes="ab")
    found = []
    for row in range(2):
        search = Search(devices_of(cluster), [WANTED], cluster.nodes.node(row), lambda: None)
        search.run()
        found.append([pick.entry.device.name for pick in search.picks.by_claim[0]])
    assert (found, devices_of(cluster).allocator.searches) == ([["a-1", "a-2"], on_b], searches)


def test_a_search_that_is_interrupted_at_every_tick_still_ends():
    devices, hard = puzzle(10, 4)
    cluster = cluster_with(resource_slice("n", devices))
    Search(devices_of(cluster), [claim("warm")], cluster.nodes.node(0), lambda: None).run()

    def interrupt():
        raise TimeoutError

    outcomes = []
    while len(outcomes) < 1000 and False not in outcomes:
        try:
            outcomes.append(Search(devices_of(cluster), [hard], cluster.nodes.node(0), interrupt).run())
        except TimeoutError:
            outcomes.append(None)
    assert (outcomes[:3], outcomes[-1], devices_of(cluster).allocator.searches) == ([None] * 3, False, 2)


@pytest.mark.parametrize(("slot", "most"), [(0, 4), (20, 42), (99, 100)])
def test_selectors_run_on_few_more_devices_than_the_search_reaches(slot, most):
    cluster = cluster_with(cards("n", range(100)))
    wanted = claim("c", exactly(selectors=selectors(f'device.attributes["{DRIVER}"].slot >= {slot}')))
    search = Search(devices_of(cluster), [wanted], cluster.nodes.node(0), lambda: None)
    assert search.run()
    assert search.picks.by_claim[0][0].entry.device.name == f"n-{slot}"
    assert devices_of(cluster).selectors.evaluations <= most
