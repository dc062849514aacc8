"""`berth simulate --make-room`: plans for pods and gangs, and their counts against brute force."""

from __future__ import annotations

import json
import random
from itertools import product
from typing import TYPE_CHECKING

import pytest

from scheduler.config.volcano.load import DEFAULT_CONF
from tests.simulate.plans.objects import GANGS, HALF_FULL, gang, pending
from tests.simulate.plans.test_consolidation import PINNED, Object, budget, node, pod, write
from tests.simulate.volcano import gangs

if TYPE_CHECKING:
    from tests.cli.runs import Run


def room_plan(run: Run, objects: list[Object], goal: str | list[Object], *flags: str) -> Object:
    if not isinstance(goal, str):  # As for --fill, templates belong to the input.
        objects = [*objects, *(each for each in goal if each["kind"] == "ResourceClaimTemplate")]
    target = goal if isinstance(goal, str) else run.write("goal.yaml", "\n---\n".join(map(json.dumps, goal)))
    assert run("-f", write(run, objects), "--make-room", target, "-o", "json", *flags) == 0, run.err
    plan: Object = json.loads(run.out)
    return plan


def test_a_new_or_pending_pod_gets_the_same_plan(run: Run) -> None:
    big = pending("big", 8)
    for objects, goal in ((HALF_FULL, [big]), ([*HALF_FULL, big], [big]), ([*HALF_FULL, big], "pod/default/big")):
        plan = room_plan(run, objects, goal)
        assert (plan["moves"], plan["provenMinimum"]) == (1, True)
        assert [line.split()[1] for line in plan["commands"]] == ["cordon", "label", "drain", "wait", "uncordon"]


def test_a_pending_pod_that_could_take_the_room_is_named(run: Run) -> None:
    plan = room_plan(run, [*HALF_FULL, pending("rival", 8)], [pending("big", 8)])
    assert not plan["commands"]
    assert "default/rival could take the room" in plan["summary"]


@pytest.mark.parametrize("kind", GANGS)
def test_room_is_made_for_a_whole_gang(run: Run, kind: str) -> None:
    flags = {
        "kubernetes": ["--feature-gates", "GenericWorkload=true"],
        "coscheduling": [
            *("--set", "profiles[0].plugins.multiPoint.enabled[Coscheduling].weight=0"),
            *("--set", "profiles[0].plugins.queueSort={enabled: [{name: Coscheduling}], disabled: [{name: '*'}]}"),
        ],
        "volcano": ["--volcano-conf", "default"],
    }[kind]
    for objects, goal in ((HALF_FULL, gang(kind)), ([*HALF_FULL, *gang(kind)], "podgroup/g")):
        plan = room_plan(run, objects, goal, *flags)
        assert (plan["moves"], plan["provenMinimum"]) == (2, True), plan["summary"]


def test_a_gang_gets_its_room_in_one_domain(run: Run) -> None:
    """The nodes b and d are empty, but only a and b are in one rack."""
    nodes = [node(name, labels={"rack": rack}) for name, rack in zip("abcd", "1123", strict=True)]
    group, *members = gang("kubernetes")
    group = group | {"spec": group["spec"] | {"schedulingConstraints": {"topology": [{"key": "rack"}]}}}
    objects = [*nodes, node("no-rack"), pod("p", "a"), pod("q", "a"), pod("r", "c"), group, *members]
    gates = "--feature-gates=GenericWorkload=true,TopologyAwareWorkloadScheduling=true"
    plan = room_plan(run, objects, "podgroup/g", gates)
    assert ([step["node"] for step in plan["steps"]], plan["provenMinimum"]) == (["a", "a"], True), plan["summary"]


PORT = {"containers": [{"name": "c", "ports": [{"containerPort": 80, "hostPort": 80}]}]}
APART = {"labelSelector": {"matchLabels": {"app": "web"}}, "topologyKey": "host"}


@pytest.mark.parametrize(
    ("spec", "words"),
    [
        (PORT, "host ports"),
        ({"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [APART]}}}, "affinity"),
    ],
)
def test_obstacles_that_are_not_searched_are_named(run: Run, spec: Object, words: str) -> None:
    objects = [node("a", labels={"host": "a"}), node("b"), pod("p", "a", spec=PORT)]
    plan = room_plan(run, objects, [pending("big", 1, spec=spec | {"nodeSelector": {"host": "a"}})])
    assert f"{words}, so a plan may exist" in plan["summary"]


def test_a_pod_that_must_stay_is_not_moved(run: Run) -> None:
    objects = [node("a"), node("b"), pod("p", "a", 2, PINNED), pod("q", "b"), pod("r", "b")]
    plan = room_plan(run, objects, [pending("big", 8)])
    assert {step["moves"][0]["pod"] for step in plan["steps"]} == {"default/q", "default/r"}
    plan = room_plan(run, [*objects, budget("all", 3)], [pending("big", 8)])
    assert plan["summary"] == "No allowed moves make room for default/big."
    assert "PodDisruptionBudget default/all" in plan["stays"]["b"]


def test_a_pod_that_only_the_simulation_placed_is_not_moved(run: Run) -> None:
    plan = room_plan(run, [node("a"), node("b"), pod("p", "a", 4, PINNED), pending("new", 4)], [pending("big", 8)])
    assert (plan["moves"], plan["stays"]["b"]) == (0, "default/new is not running there yet")


def fewest_moves(pods: list[tuple[int, int]], wanted: int) -> int | None:
    """Try every assignment of (node, cpu) pods to three nodes of 8 CPUs."""
    counts = []
    for targets in product(range(3), repeat=len(pods)):
        loads = [sum(cpu for (_, cpu), to in zip(pods, targets, strict=True) if to == each) for each in range(3)]
        if max(loads) <= 8 and min(loads) + wanted <= 8:
            counts.append(sum(on != to for (on, _), to in zip(pods, targets, strict=True)))
    return min(counts, default=None)


def test_counts_agree_with_brute_force(run: Run) -> None:
    chance, proven = random.Random(0), set()
    for _ in range(60):
        pods = [(on, chance.randint(1, 4)) for on in range(3) for _ in range(2)]
        wanted = chance.randint(5, 8)
        objects = [*(node(f"n{n}") for n in range(3)), *(pod(f"p{i}", f"n{n}", cpu) for i, (n, cpu) in enumerate(pods))]
        plan, fewest = room_plan(run, objects, [pending("big", wanted)]), fewest_moves(pods, wanted)
        if plan["provenMinimum"]:
            assert plan["moves"] == fewest
            proven.add(fewest)
        elif plan["steps"]:
            assert plan["moves"] >= fewest
        else:
            assert (fewest is None) == plan["summary"].startswith("No allowed moves")
    assert proven >= {0, 1, 2}


def racked(run: Run, spec: Object) -> Object:
    """Plan for two pods of 8 CPUs with this PodGroup. Each of two racks has one free node and one with a small pod."""
    conf = run.write("conf", f"{DEFAULT_CONF}      - name: network-topology-aware\n")
    objects = [node(f"{rack}{number}") for rack in "ab" for number in (0, 1)]
    objects += [pod(f"small-{rack}", f"{rack}1", 1) for rack in "ab"]
    for rack in "ab":
        members = [{"type": "Node", "selector": {"regexMatch": {"pattern": f"^{rack}"}}}]
        objects.append(
            gangs.manifest("topology.volcano.sh/v1alpha1", "HyperNode", rack, spec={"tier": 1, "members": members})
        )
    pods = [gangs.with_meta(gangs.pod(f"g-{index}", "g", 8), labels={"part": "0"}) for index in range(2)]
    return room_plan(run, objects, [gangs.group("g", 2, **spec), *pods], f"--volcano-conf={conf}")


def test_a_volcano_gang_gets_its_room_in_one_hyper_node(run: Run) -> None:
    assert "needs no moves" in racked(run, {})["summary"]
    plan = racked(run, {"networkTopology": {"highestTierAllowed": 1}})
    assert (plan["moves"], plan["provenMinimum"]) == (1, True)


def test_a_plan_says_that_it_ignores_the_topology_of_sub_groups(run: Run) -> None:
    policy = {"subGroupSize": 2, "matchLabelKeys": ["part"], "networkTopology": {"highestTierAllowed": 1}}
    plan = racked(run, {"subGroupPolicy": [policy]})
    assert "because of the network topology of sub-groups" in plan["summary"]
