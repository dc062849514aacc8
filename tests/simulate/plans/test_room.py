"""`berth simulate --make-room`: plans for pods and gangs, and their counts against brute force."""

from __future__ import annotations

import json
import random
from itertools import product
from typing import TYPE_CHECKING

import pytest

from tests.simulate.plans.test_consolidation import Object, node, pod, write

if TYPE_CHECKING:
    from tests.cli.runs import Run

HALF_FULL = [*(node(name) for name in "abcd"), *(pod(f"on-{name}", name, 4) for name in "abcd")]


def pending(name: str, cpu: int, meta: Object | None = None, spec: Object | None = None) -> Object:
    return pod(name, "", cpu, meta, spec) | {"status": {}}


def room_plan(run: Run, objects: list[Object], goal: str | list[Object], *flags: str) -> Object:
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


@pytest.mark.parametrize("kind", ["kubernetes", "coscheduling", "volcano"])
def test_room_is_made_for_a_whole_gang(run: Run, kind: str) -> None:
    conf = run.write("conf", "actions: enqueue, allocate\ntiers: [{plugins: [{name: gang}, {name: predicates}]}]")
    version, group, meta, spec, flags = {
        "kubernetes": (
            "scheduling.k8s.io/v1beta1",
            {"schedulingPolicy": {"gang": {"minCount": 2}}},
            {},
            {"schedulingGroup": {"podGroupName": "g"}},
            ["--feature-gates", "GenericWorkload=true"],
        ),
        "coscheduling": (
            "scheduling.x-k8s.io/v1alpha1",
            {"minMember": 2},
            {"labels": {"scheduling.x-k8s.io/pod-group": "g"}},
            {},
            [
                *("--set", "profiles[0].plugins.multiPoint.enabled[Coscheduling].weight=0"),
                *("--set", "profiles[0].plugins.queueSort={enabled: [{name: Coscheduling}], disabled: [{name: '*'}]}"),
            ],
        ),
        "volcano": (
            "scheduling.volcano.sh/v1beta1",
            {"minMember": 2},
            {"annotations": {"scheduling.k8s.io/group-name": "g"}},
            {"schedulerName": "volcano"},
            ["--volcano-conf", conf],
        ),
    }[kind]
    gang = [{"apiVersion": version, "kind": "PodGroup", "metadata": {"name": "g"}, "spec": group}]
    gang += [pending(name, 8, meta, spec) for name in ("m0", "m1")]
    for objects, goal in ((HALF_FULL, gang), ([*HALF_FULL, *gang], "podgroup/g")):
        plan = room_plan(run, objects, goal, *flags)
        assert (plan["moves"], plan["provenMinimum"]) == (2, True), plan["summary"]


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
