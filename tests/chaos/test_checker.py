"""The chaos checker accepts a correct history, and each of its checks rejects a faulty one."""

from __future__ import annotations

import subprocess
import sys
from dataclasses import replace
from pathlib import Path
from signal import SIGKILL, SIGTERM

import pytest

from e2e.chaos import checker
from e2e.chaos.history import (
    PREEMPTOR,
    RIVAL,
    TENANT,
    Audit,
    Bind,
    Claim,
    Exit,
    Gang,
    Lease,
    Node,
    Pod,
    Pool,
    Queue,
    Read,
    TaskFailed,
    Unhandled,
    Write,
)

NODE = Node(0, "node", {"cpu": 4, "memory": 4, "pods": 2})


def pod(name, node="", *, cpu=2, memory=2, **fields):
    return Pod(0, name, {"cpu": cpu, "memory": memory, "pods": 1}, node, **fields)


def write(process):
    return Write(0, process, "POST /binding", "HTTP/2")


def audit(**gauges):
    return Audit(0, "a", {"pending": 0, "assumed_pods": 0, "pods": 1, "nodes": 1, **gauges})


def gang(name, *nodes, **fields):
    members = [pod(f"{name}-{i}", node, cpu=1, gang=name, **fields) for i, node in enumerate(nodes)]
    return [Gang(0, name, "queue", 2), *members]


def user(name, node="", **fields):
    return pod(name, node, cpu=1, memory=1, driver="gpu", **{"claim": name, **fields})


def claim(name, *reserved_for, **fields):
    return Claim(0, name, POOL.devices, reserved_for, **fields)


POOL = Pool(0, ("gpu/pool/0",))
USED = [POOL, claim("p", "p"), user("p", "node")]
QUEUE = [Node(0, "node", {"cpu": 99, "memory": 99, "pods": 99}), Queue(0, "queue", {"cpu": 3})]
FULL_QUEUE = [*QUEUE, *gang("g", "node", "node")]
INTERLEAVED = [*gang("g", "node", ""), *gang("h", "", ""), *gang("h", "node", "node")]
ARENA = [*QUEUE, Queue(0, "queue", {"cpu": 2}, arena=True)]
START = [NODE, Lease(0, 1, "a"), pod("first"), write("a"), pod("first", "node")]

CORRECT = {
    "kube-scheduler's own late patch": [pod("other", "node", unschedulable=True, role=RIVAL)],
    "device reused": [*USED, user("p", "node", deleted=True), Claim(0, "p"), claim("q", "q"), user("q", "node")],
    "device of a deleted claim reused": [claim("p"), claim("p", deleted=True), claim("q")],
    "claim shared": [*QUEUE, *USED, claim("p", "p", "q"), user("q", "node", claim="p")],
    "no free device": [POOL, Pool(0, ("other/pool/0",)), claim("p"), user("q"), audit(pending=1)],
    "gang completed late": [*QUEUE, *gang("g", "node", ""), *gang("g", "node", "node"), audit(pods=3)],
    "gang waits for its queue": [*FULL_QUEUE, *gang("h", "", ""), audit(pods=3)],
    "gang waits for a member": [*QUEUE, *gang("g", ""), audit()],
    "room for both gangs": [*QUEUE, Queue(0, "queue", {"cpu": 4}), *INTERLEAVED],
    "queue room reused": [*FULL_QUEUE, *gang("g", "node", deleted=True), *gang("h", "node", "node"), audit(pods=4)],
    "queue room of a terminating pod reused": [
        *FULL_QUEUE,
        *gang("g", "node", terminating=True),
        *gang("h", "node", "node"),
    ],
    "an arena keeps no order": [
        *ARENA,
        Queue(0, "queue", {"cpu": 3}, arena=True),
        *INTERLEAVED,
        *gang("h", "node", "node", deleted=True),
        *gang("g", "node", "node"),
        audit(pods=3),
    ],
    "exactly full": [pod("p", "node"), audit(pods=2)],
    "room reused": [pod("first", "node", deleted=True), pod("p", "node", cpu=4)],
    "bound pod updated": [pod("first", "node"), pod("p", "node")],
    "pending pod too large": [pod("p", cpu=3, unschedulable=True), audit(pending=1)],
    "node cordoned": [replace(NODE, cordoned=True), pod("p"), audit(pending=1)],
    "node tainted": [replace(NODE, tainted=True), pod("p"), audit(pending=1)],
    "node dedicated": [replace(NODE, dedicated=True), pod("p"), audit(pending=1)],
    "the rival's pod is pending": [pod("p", role=RIVAL), audit()],
    "the rival has the room": [pod("p"), pod("q", "node", role=RIVAL), audit(pending=1, pods=2)],
    "only the tenant waits": [pod("p", role=TENANT), replace(audit(assumed_pods=1), misbehavior=("hung",))],
    "node deleted": [replace(NODE, deleted=True), pod("p"), audit(pending=1, nodes=0)],
    "takeover": [Lease(0, 2, "b"), write("b"), Exit(0, "a", 1, lease_disturbed=True)],
    "signals": [Exit(0, "a", 0, SIGTERM), Exit(0, "b", -SIGKILL, SIGKILL)],
}
SHARE = {"cpu": 0, "memory": 0, "vgpu_memory": 600, "shares": "node-0,NVIDIA,600,0:"}
FAULTY = {
    "one card for too much": (checker.DOUBLE_SHARE, [*QUEUE, pod("p", "node", **SHARE), pod("q", "node", **SHARE)]),
    "bound without a share": (checker.WRONG_SHARE, [pod("p", "node", vgpu_memory=600)]),
    "two claims for a moment": (checker.DOUBLE_ALLOCATION, [*USED, claim("q"), Claim(0, "q")]),
    "bound before its allocation": (checker.MISSING_DEVICE, [Claim(0, "p"), user("p", "node"), claim("p", "p")]),
    "bound without a claim": (checker.MISSING_DEVICE, [user("p", "node", claim="")]),
    "reservation removed": (checker.MISSING_DEVICE, [*USED, claim("p")]),
    "claim deleted": (checker.MISSING_DEVICE, [*USED, claim("p", "p", deleted=True)]),
    "free device but pending": (checker.LOST_POD, [POOL, user("p"), audit(pending=1)]),
    "allocated but pending": (checker.LOST_POD, [POOL, claim("p"), user("p"), audit(pending=1)]),
    "half a gang": (checker.PARTIAL_GANG, [*QUEUE, *gang("g", "node", ""), audit(pods=2)]),
    "half a gang in a full queue": (checker.PARTIAL_GANG, [*FULL_QUEUE, *gang("h", "node", ""), audit(pods=4)]),
    "half a gang in an arena": (checker.PARTIAL_GANG, [*ARENA, *gang("g", "node", ""), audit(pods=2)]),
    "gang left in an arena": (
        checker.LOST_POD,
        [*ARENA, *gang("g", "node", "node"), *gang("h", "", ""), audit(pods=3)],
    ),
    "new work first": (checker.OVERTAKEN_GANG, [*QUEUE, *INTERLEAVED]),
    "one gang too many": (checker.OVER_CAPABILITY, [*FULL_QUEUE, *gang("h", "node", "node")]),
    "gang fits but pending": (checker.LOST_POD, [*QUEUE, *gang("g", "", ""), audit()]),
    "cpu": (checker.OVERCOMMIT, [pod("p", "node", cpu=3)]),
    "memory": (checker.OVERCOMMIT, [pod("p", "node", memory=3)]),
    "pod slots": (checker.OVERCOMMIT, [pod(name, "node", cpu=1, memory=1) for name in "pq"]),
    "gone by the end": (checker.OVERCOMMIT, [pod("p", "node", cpu=3), pod("first", deleted=True), audit()]),
    "bind to a full node": (
        checker.ROOM_GONE,
        [
            Read(0, "a", "pods", 1, 1),
            pod("p", cpu=3, revision=2),
            Bind(0, "a", "p", "node", 1, 1, 2),
            pod("q", revision=3),
        ],
    ),
    "pod waits for the tenant": (checker.STALLED, [pod("p"), replace(audit(), misbehavior=("hung",))]),
    "gang waits for the tenant": (
        checker.STALLED,
        [*QUEUE, *gang("g", "", ""), replace(audit(), misbehavior=("root",))],
    ),
    "after takeover": (checker.DEPOSED_WRITE, [Lease(0, 2, "b"), write("a")]),
    "after release": (checker.DEPOSED_WRITE, [Lease(0, 2, ""), write("a")]),
    "after a delayed renewal response": (checker.DEPOSED_WRITE, [Lease(0, 3, "b"), Lease(0, 2, "a"), write("a")]),
    "from the standby": (checker.DEPOSED_WRITE, [write("b")]),
    "fits but pending": (checker.LOST_POD, [pod("p"), audit(pending=1)]),
    "in no queue": (checker.LOST_POD, [pod("p", cpu=3), audit()]),
    "still assumed": (checker.LEAKED_ASSUMPTION, [audit(assumed_pods=1)]),
    "extra pod": (checker.STALE_CACHE, [audit(pods=2)]),
    "extra queued pod": (checker.STALE_CACHE, [audit(pending=1)]),
    "missing node": (checker.STALE_CACHE, [audit(nodes=0)]),
    "late patch": (checker.STALE_CONDITION, [pod("first", "node", unschedulable=True)]),
    "no metrics": (checker.NO_LEADER, [Audit(0, "", {})]),
    "undisturbed leader exits": (checker.CRASH, [Exit(0, "a", 1)]),
    "standby exits": (checker.CRASH, [Exit(0, "b", 1, lease_disturbed=True)]),
    "unprompted clean exit": (checker.CRASH, [Exit(0, "a", 0)]),
    "SIGTERM ignored": (checker.CRASH, [Exit(0, "a", -SIGKILL, SIGTERM)]),
    "unhandled exception": (checker.CRASH, [Unhandled(0, "a", "Exception in callback")]),
    "failed task": (checker.FAILED_TASK, [TaskFailed(0, "a", "A background task failed")]),
    "reserved for nobody": (checker.LEFTOVER_TAINT, [replace(NODE, reservation="berth_0123abcd"), audit()]),
    "another writer's taint": (
        checker.LOST_TAINT,
        [replace(NODE, taints=("theirs",), edits=1), replace(NODE, edits=1)],
    ),
    "a node's label": (checker.NODE_CHANGED, [replace(NODE, rest="other")]),
    "preemptor waits": (checker.UNBOUND_PREEMPTOR, [pod("p", role=PREEMPTOR), audit()]),
    "backlog takes the freed room": (
        checker.UNRESERVED_ROOM,
        [
            pod("victim", "node", role=RIVAL),
            pod("victim", "node", role=RIVAL, terminating=True),
            pod("victim", "node", role=RIVAL, deleted=True),
            *(pod(role, node, role=role) for node in ("", "node") for role in (PREEMPTOR, RIVAL)),
        ],
    ),
}


@pytest.mark.parametrize("records", CORRECT.values(), ids=CORRECT.keys())
def test_a_correct_history_has_no_violation(records):
    assert checker.check([*START, *records]) == []


@pytest.mark.parametrize(("name", "records"), FAULTY.values(), ids=FAULTY.keys())
def test_a_faulty_history_fails_exactly_one_check(name, records):
    assert [violation.check for violation in checker.check([*START, *records])] == [name]


@pytest.mark.parametrize(("cpu", "blocked"), [(2, [checker.BLOCKED_GANGS]), (3, [])])
def test_two_partial_gangs_block_each_other_if_neither_has_room(cpu, blocked):
    arena = [*QUEUE, Queue(0, "queue", {"cpu": cpu}, arena=True)]
    history = [*START, *arena, *gang("g", "node", ""), *gang("h", "node", ""), audit(pods=3)]
    assert [violation.check for violation in checker.check(history)] == [checker.PARTIAL_GANG] * 2 + blocked


def test_a_checker_that_follows_a_history_finds_what_a_full_replay_finds():
    history = [*START]
    following = checker.Checker(history)
    for record in [*QUEUE, *INTERLEAVED, write("b"), replace(NODE, reservation="berth_0123abcd"), *USED, claim("q")]:
        history.append(record)
        assert following.advance() + following.preview(audit()) == checker.check([*history, audit()])
    assert following.advance() == checker.check(history) != []


def test_every_check_has_a_negative_control():
    assert {name for name, _ in FAULTY.values()} | {checker.BLOCKED_GANGS} == set(checker.CHECKS)


def test_the_harness_does_not_import_the_scheduler():
    script = "import sys, e2e.chaos.__main__; print('scheduler' in sys.modules)"
    assert subprocess.check_output([sys.executable, "-c", script], cwd=Path(__file__).parents[2]) == b"False\n"
