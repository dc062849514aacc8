"""`berth simulate --make-room` for pods that lack DRA devices."""

from __future__ import annotations

import random
from typing import TYPE_CHECKING

import pytest

from tests.simulate.plans.objects import claiming, gang, gpu_nodes, gpu_pod, pending, template, wanting
from tests.simulate.plans.test_consolidation import PINNED, Object, pod
from tests.simulate.plans.test_room import fewest_moves, room_plan

if TYPE_CHECKING:
    from tests.cli.runs import Run

SCATTERED = [*gpu_nodes("ab", 4), *gpu_pod("p", "a", [0]), *gpu_pod("q", "b", [0]), *gpu_pod("r", "b", [1])]
BACKED = {"containers": [{"name": "c", "resources": {"limits": {"example.com/gpu": 4}}}]}


def moved(plan: Object) -> list[str]:
    return [move["pod"].removeprefix("default/") for step in plan["steps"] for move in step["moves"]]


@pytest.mark.parametrize("goal", [wanting(4), [pending("big", 0, spec=BACKED)]])
def test_whole_devices_are_freed(run: Run, goal: list[Object]) -> None:
    objects = [*SCATTERED, pod("bystander", "a")]
    for plan in (room_plan(run, objects, goal), room_plan(run, [*objects, *goal], "pod/big")):
        assert (moved(plan), plan["provenMinimum"]) == (["p"], True), plan["summary"]


def test_a_share_is_freed_on_one_device(run: Run) -> None:
    """The node a has 11 units free, but on two devices."""
    objects = [*gpu_nodes("ab", 2, shared=True), *gpu_pod("p", "a", [0], 3), *gpu_pod("q", "a", [1], 6)]
    plan = room_plan(run, [*objects, *gpu_pod("r", "b", [0, 1], 7, PINNED)], wanting(1, 9))
    assert (moved(plan), plan["provenMinimum"]) == (["p"], True), plan["summary"]


def test_devices_and_cpu_are_freed_together(run: Run) -> None:
    goal = [pending("big", 8, spec=claiming("big")), template("big", 4)]
    plan = room_plan(run, [*SCATTERED, pod("x", "a"), pod("y", "b")], goal)
    assert (sorted(moved(plan)), plan["provenMinimum"]) == (["p", "x"], True), plan["summary"]


def test_each_member_of_a_gang_gets_devices(run: Run) -> None:
    objects = [*gpu_nodes("abc", 4), *(each for name in "abc" for each in gpu_pod(f"on-{name}", name, [0]))]
    objects += [*gang("kubernetes", 0, claiming("all")), template("all", 4)]
    plan = room_plan(run, objects, "podgroup/g", "--feature-gates", "GenericWorkload=true")
    assert (plan["moves"], plan["provenMinimum"]) == (2, True), plan["summary"]


def test_too_few_devices_are_proven(run: Run) -> None:
    assert room_plan(run, SCATTERED, wanting(5))["summary"] == "No allowed moves make room for default/big."


def test_pods_that_share_a_claim_stay(run: Run) -> None:
    other = pod("other", "a", spec={"resourceClaims": [{"name": "gpu", "resourceClaimName": "p-gpu"}]})
    assert sorted(moved(room_plan(run, [*SCATTERED, other], wanting(4)))) == ["q", "r"]


def test_devices_of_several_nodes_prevent_a_proof(run: Run) -> None:
    network = gpu_nodes("x", 1)[-1]
    network["spec"]["allNodes"] = bool(network["spec"].pop("nodeName"))
    plan = room_plan(run, [*SCATTERED, network], wanting(6))
    assert "devices that several nodes can use, so a plan may exist" in plan["summary"]


def test_counts_agree_with_brute_force(run: Run) -> None:
    chance, proven = random.Random(1), set()
    for _ in range(30):
        pods = [(on, chance.randint(1, 4)) for on in range(3) for _ in range(2)]
        wanted, objects = chance.randint(5, 8), gpu_nodes("abc", 8)
        for index, (on, count) in enumerate(pods):
            objects += gpu_pod(f"p{index}", "abc"[on], [index % 2 * 4 + at for at in range(count)])
        plan, fewest = room_plan(run, objects, wanting(wanted)), fewest_moves(pods, wanted)
        if plan["provenMinimum"]:
            assert plan["moves"] == fewest
            proven.add(fewest)
        else:
            assert (fewest is None) == plan["summary"].startswith("No allowed moves")
    assert proven >= {0, 1, 2}
