"""The chaos checker tells Berth's writes to a node from the harness's, and a broken reservation from a race."""

from __future__ import annotations

import copy
from dataclasses import replace

import pytest

from e2e import vgpu
from e2e.chaos import checker, store
from e2e.chaos.checker import LEFTOVER_TAINT, LOST_TAINT, NODE_CHANGED, UNRESERVED_ROOM
from e2e.chaos.history import PREEMPTOR, RIVAL, Audit, Exit, Lease, Node, Pod
from e2e.chaos.reservation_checker import LIFT_WITHIN
from e2e.controlplane.nodes import node
from scheduler.api import reservation

UID = "0123abcd-0000-4000-8000-000000000000"
OPEN = Node(0, "node", {"cpu": 1}, dedicated=True)
RESERVED = replace(OPEN, reservation=reservation.taint_for("berth", UID).value)
WAITS = Pod(0, "preemptor", {"cpu": 1}, role=PREEMPTOR, nominated="node", uid=UID)
BOUND = replace(WAITS, node="node", nominated="")
VICTIM = Pod(0, "victim", {"cpu": 1}, "node", role=RIVAL)
EVICTED, GONE = replace(VICTIM, terminating=True), replace(VICTIM, deleted=True)
BACKLOG = Pod(0, "backlog", {"cpu": 1}, role=RIVAL)
TAKES = replace(BACKLOG, node="node")
START = [OPEN, Lease(0, 1, "a"), VICTIM, BACKLOG, WAITS]
LATE = LIFT_WITHIN + 1


def checks(history):
    return [violation.check for violation in checker.check(history)]


def renewals(holder, *times):
    return [Lease(time, 2, holder) for time in times]


# Overcommits

OTHER = replace(WAITS, name="other", nominated="")
BREACHES = {
    "never reserved": [EVICTED, GONE, BOUND, TAKES],
    "never reserved, and the rival is first": [EVICTED, GONE, TAKES, BOUND],
    "reserved after the eviction": [EVICTED, GONE, RESERVED, TAKES, BOUND],
    "lifted before the bind": [RESERVED, EVICTED, GONE, OPEN, BOUND, TAKES],
    "by the next leader": [*renewals("b", 1), EVICTED, GONE, BOUND, TAKES],
}
RACES = {
    "the rival had not seen the taint": [RESERVED, EVICTED, GONE, TAKES, BOUND],
    "the rival had not seen the bind": [RESERVED, EVICTED, GONE, BOUND, OPEN, TAKES],
    "the room was free anyway": [GONE, BOUND, TAKES],
    "an operator removed the taint": [RESERVED, EVICTED, replace(OPEN, edits=1), GONE, BOUND, TAKES],
    "the leader shut down": [RESERVED, EVICTED, OPEN, Exit(0, "a", 0, 15), GONE, BOUND, TAKES],
    "the next leader lifted it": [RESERVED, EVICTED, *renewals("b", 1), OPEN, GONE, BOUND, TAKES],
    "the holder was deleted": [OTHER, RESERVED, EVICTED, replace(OTHER, deleted=True), OPEN, GONE, BOUND, TAKES],
    "the holder turned away": [RESERVED, EVICTED, replace(WAITS, nominated="far"), OPEN, GONE, BOUND, TAKES],
}


@pytest.mark.parametrize("records", BREACHES.values(), ids=BREACHES.keys())
def test_an_overcommit_of_room_that_was_left_unreserved_is_a_violation(records):
    assert checks([*START, *records]) == [UNRESERVED_ROOM]


@pytest.mark.parametrize("records", RACES.values(), ids=RACES.keys())
def test_any_other_overcommit_beside_a_preemptor_is_a_race(records):
    replay = checker.Checker([*START, *records])
    assert (replay.advance(), replay.reservations.races) == ([], 1)


# Leftovers

LEFT = {
    "bound": [GONE, BOUND, *renewals("a", 0, LATE)],
    "deleted": [replace(WAITS, deleted=True), *renewals("a", 0, LATE)],
    "inherited": [GONE, BOUND, *renewals("b", 1, 1 + LATE)],
    "at an audit": [GONE, BOUND, Audit(0, "a", {"pending": 0, "assumed_pods": 0, "pods": 1, "nodes": 1})],
}
NOT_LEFT = {
    "the holder waits": renewals("a", 0, LATE),
    "lifted in time": [GONE, BOUND, *renewals("a", 0, LIFT_WITHIN), OPEN, *renewals("a", LATE)],
    "no leader had the time": [GONE, BOUND, *renewals("a", 0, 30), *renewals("b", 31, 60)],
    "the node is gone": [GONE, BOUND, *renewals("a", 0), replace(RESERVED, deleted=True), *renewals("a", LATE)],
    "reserved anew": [GONE, BOUND, *renewals("a", 0), replace(OPEN, reservation="berth_x"), *renewals("a", LATE)],
}


@pytest.mark.parametrize("records", LEFT.values(), ids=LEFT.keys())
def test_a_reservation_may_not_outlive_its_holder(records):
    assert checks([*START, RESERVED, *records]) == [LEFTOVER_TAINT]


@pytest.mark.parametrize("records", NOT_LEFT.values(), ids=NOT_LEFT.keys())
def test_a_leader_has_time_to_lift_a_reservation(records):
    assert checks([*START, RESERVED, *records]) == []


# Writes to a node

THEIRS = {"key": store.FOREIGN, "value": "1", "effect": "NoExecute", "timeAdded": "2026-01-01T00:00:00Z"}
OURS = {"key": reservation.KEY, "value": RESERVED.reservation, "effect": "NoSchedule"}
WRITES = {
    "reserves": ({"spec": {"taints": [THEIRS, OURS]}}, []),
    "takes the vGPU lock": ({"metadata": {"annotations": {store.EDITS: "2", vgpu.LOCK: "now"}}}, []),
    "is a field manager": ({"metadata": {"managedFields": [{"manager": "berth"}]}}, []),
    "is the harness": ({"metadata": {"annotations": {store.EDITS: "3"}}, "spec": {"taints": []}}, []),
    "drops a taint": ({"spec": {"taints": [OURS]}}, [LOST_TAINT]),
    "drops a taint's time": ({"spec": {"taints": [{**THEIRS, "timeAdded": None}, OURS]}}, [LOST_TAINT]),
    "brings a taint back": ({"spec": {"taints": [THEIRS, {**THEIRS, "key": "old"}]}}, [LOST_TAINT]),
    "restores an old copy": ({"metadata": {"annotations": {store.EDITS: "1"}}, "spec": {"taints": []}}, [LOST_TAINT]),
    "cordons": ({"spec": {"unschedulable": True}}, [NODE_CHANGED]),
    "drops the labels": ({"metadata": {"labels": {}}}, [NODE_CHANGED]),
    "annotates": ({"metadata": {"annotations": {store.EDITS: "2", "a": "b"}}}, [NODE_CHANGED]),
}


@pytest.mark.parametrize(("change", "expected"), WRITES.values(), ids=WRITES.keys())
def test_berth_may_change_only_its_own_taint(change, expected):
    before = node("node", taints=[THEIRS])
    before["metadata"]["annotations"] = {store.EDITS: "2"}
    after = copy.deepcopy(before)
    for part, fields in change.items():
        after[part] |= fields
    assert checks([store.node_record(before, 1, False), store.node_record(after, 2, False)]) == expected


def test_a_reservation_neither_closes_a_node_nor_excuses_a_lost_pod():
    record = store.node_record(node("node", taints=[THEIRS, OURS]), 1, False)
    assert (record.reservation, record.closed, record.dedicated) == (OURS["value"], "", False)
