"""The chaos checker blames a bind only for what its sender had provably seen, and counts the other races."""

from __future__ import annotations

from dataclasses import replace

import pytest

from e2e.chaos import checker
from e2e.chaos.checker import OVERCOMMIT, ROOM_GONE
from e2e.chaos.history import RIVAL, Bind, Missed, Node, Pod, Read


def node(revision, **fields):
    return Node(0, "node", {"cpu": 4, "memory": 4}, revision=revision, **fields)


def pod(revision, name, node="", *, cpu=3, **fields):
    return Pod(0, name, {"cpu": cpu, "memory": 1}, node, revision=revision, **fields)


def bind(horizon, name="ours", node="node", *, process="a", connection=1, stream=3):
    return Bind(0, process, name, node, connection, stream, horizon)


def witness(revision, **fields):
    """Return the creation of another pod, and its bind to another node."""
    return [pod(revision, f"witness-{revision}"), bind(revision, f"witness-{revision}", "other", stream=1, **fields)]


def read(horizon, resource, version=0, process="a"):
    return Read(0, process, resource, version, horizon)


START = [node(1), replace(node(2), name="other"), read(2, "pods"), pod(3, "ours"), read(3, "pods", 3)]
THEIRS = pod(10, "theirs", "node", role=RIVAL)
LANDS = pod(90, "ours", "node")
END = pod(99, "last")
CORDON, RESUMED = node(10, cordoned=True), read(10, "nodes", 10)

RACES = {
    "not yet relayed": [bind(3), THEIRS, LANDS],
    "relayed, but perhaps unread": [THEIRS, bind(10), LANDS],
    "read, but perhaps deferred": [THEIRS, read(10, "pods", 10), bind(10), LANDS],
    "the witness is older": [*witness(9), THEIRS, bind(10), LANDS],
    "the witness comes later": [THEIRS, bind(10), *witness(11), LANDS],
    "the witness is on another connection": [THEIRS, *witness(11, connection=2), bind(11), LANDS],
    "the bind was begun before the witness": [THEIRS, *witness(11), bind(11, stream=0), LANDS],
    "the event was lost": [THEIRS, Missed(0, "a", 10, 10), *witness(11), bind(11), LANDS],
    "a list is under way": [THEIRS, read(10, "pods"), *witness(11), bind(11), LANDS],
    "the witness was listed": [
        THEIRS,
        read(10, "pods"),
        pod(11, "listed"),
        read(11, "pods", 11),
        bind(11, "listed", "other", stream=1),
        bind(11),
        LANDS,
    ],
    "a list overtook a watch": [THEIRS, read(10, "pods"), read(10, "pods", 3), *witness(11), bind(11), LANDS],
    "the rival binds last": [bind(3), pod(4, "ours", "node"), THEIRS],
}
HARMLESS = {
    "room is left": [pod(10, "theirs", "node", cpu=1, role=RIVAL), *witness(11), bind(11), LANDS],
    "room is free again": [THEIRS, *witness(11), replace(THEIRS, deleted=True, revision=12), bind(12), LANDS],
    "the record of that lags": [THEIRS, *witness(11), bind(12), replace(THEIRS, deleted=True, revision=12), LANDS],
    "the pod is deleted": [THEIRS, *witness(11), pod(12, "ours", deleted=True), bind(12)],
    "the pod is bound already": [bind(3), pod(4, "ours", "node"), *witness(11), bind(11)],
    "the pod needs no CPU": [pod(10, "theirs", "node", cpu=4), *witness(11), pod(12, "p", cpu=0), bind(12, "p")],
    "cordon perhaps unread": [CORDON, *witness(11), bind(11)],
    "cordon perhaps deferred": [CORDON, *witness(11), read(11, "nodes", 10), bind(11)],
    "cordon after the resumed version": [CORDON, read(10, "nodes", 9), *witness(11), bind(11)],
    "cordon read by the standby": [CORDON, read(10, "nodes", 10, "b"), *witness(11), bind(11)],
    "cordon lost": [CORDON, Missed(0, "a", 10, 10), RESUMED, *witness(11), bind(11)],
    "cordon undone": [CORDON, RESUMED, *witness(11), bind(12), node(12)],
}
SEEN = {
    "filled by theirs": [THEIRS, *witness(11), bind(11)],
    "node cordoned": [CORDON, RESUMED, *witness(11), bind(11)],
    "node tainted": [node(10, tainted=True), RESUMED, *witness(11), bind(11)],
    "node deleted": [node(10, deleted=True), RESUMED, *witness(11), bind(11)],
}
ALSO_SEEN = {
    "by a retry": [bind(3, stream=1), THEIRS, *witness(11), bind(11)],
    "by the pod's own bind": [THEIRS, pod(11, "p"), bind(11, "p")],
    "although the standby lost the event": [THEIRS, Missed(0, "b", 10, 10), *witness(11), bind(11)],
    "after a list": [read(3, "pods"), THEIRS, read(10, "pods", 10), *witness(11), bind(11)],
    "although room is freed later": [THEIRS, *witness(11), bind(11), replace(THEIRS, deleted=True, revision=12)],
}


def judge(records):
    history = [*START, *records, END]
    return [violation.check for violation in checker.check(history)], checker.count_races(history)


@pytest.mark.parametrize("records", RACES.values(), ids=RACES.keys())
def test_an_overcommit_without_proof_of_knowledge_is_a_race(records):
    assert judge(records) == ([], 1)


@pytest.mark.parametrize("records", HARMLESS.values(), ids=HARMLESS.keys())
def test_a_bind_is_no_violation_unless_its_room_is_known_to_be_gone(records):
    assert judge(records) == ([], 0)


@pytest.mark.parametrize("reason", SEEN)
def test_a_bind_onto_lost_room_is_a_violation_even_if_it_never_lands(reason):
    (violation,) = checker.check([*START, *SEEN[reason], END])
    assert violation.check == ROOM_GONE
    assert violation.detail.endswith(reason)


@pytest.mark.parametrize("records", ALSO_SEEN.values(), ids=ALSO_SEEN.keys())
def test_other_proofs_that_the_room_was_seen_to_go(records):
    assert judge(records) == ([ROOM_GONE], 0)


def test_a_bind_onto_lost_room_that_lands_is_no_race():
    assert judge([THEIRS, *witness(11), bind(11), LANDS]) == ([ROOM_GONE, OVERCOMMIT], 0)


def test_a_rival_on_the_node_does_not_excuse_an_overcommit_by_berth_alone():
    assert judge([pod(4, "p", "node"), bind(4), pod(10, "theirs", "node", cpu=1, role=RIVAL), LANDS]) == (
        [OVERCOMMIT],
        0,
    )


@pytest.mark.parametrize(("proof", "result"), [(witness(11), ([OVERCOMMIT], 0)), ([], ([], 1))], ids=["seen", "unseen"])
def test_berth_may_not_book_the_room_beside_a_known_rival_twice(proof, result):
    small = pod(10, "theirs", "node", cpu=1, role=RIVAL)
    both = [pod(4, "p", cpu=1), small, *proof, bind(11, "p"), bind(11), pod(12, "p", "node", cpu=1), LANDS]
    assert judge(both) == result
