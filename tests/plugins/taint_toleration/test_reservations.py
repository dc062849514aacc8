"""Explanations for a pod that another scheduler's reservation keeps off a node."""

from __future__ import annotations

import msgspec

from scheduler.api.reservation import KEY
from scheduler.server.redaction import HIDDEN, redacted
from tests.builders import node, pod
from tests.explain.whynot.cluster import Cluster
from tests.fakes.reserved import FACT, HOLDER, reserved

WEB = pod("web").cpu("1")


def cluster(*nodes, pods=()):
    made = Cluster(nodes, pods)
    made.state.pending.set(made.info(HOLDER))
    return made


def test_the_pod_is_told_for_whom_the_node_is_reserved():
    answer = cluster(reserved("n1")).why_not(WEB)
    assert answer.sentence == "web does not fit on the only node: n1 is reserved by scheduler berth"
    assert answer.facts == (FACT,)


def test_a_holder_that_was_just_bound_is_still_named():
    assert Cluster([reserved("n1")], [HOLDER.on("n1")]).why_not(WEB).facts == (FACT,)


def test_an_unknown_holder_is_not_guessed():
    (fact,) = cluster(reserved("n1", uid="ffffffff")).why_not(WEB).facts
    assert "for a pod that is gone or that you cannot see." in fact


def test_a_taint_without_a_value_names_no_scheduler():
    (fact,) = cluster(node("n1").taint(KEY)).why_not(WEB).facts
    assert fact.startswith("n1 is reserved by another scheduler for a pod that is gone")


async def test_the_holder_is_hidden_from_a_caller_who_may_not_read_it():
    async def only_default(namespace):
        return namespace == "default"

    answer = await redacted(cluster(reserved("n1")).why_not(WEB), "default/web", only_default)
    assert answer.facts == (FACT.replace("bank/urgent", HIDDEN),)
    assert b"urgent" not in msgspec.json.encode(answer)


def test_other_obstacles_outlast_the_reservation():
    assert cluster(reserved("n1", cpu="500m")).why_not(WEB).facts == (
        f"{FACT}, but NodeResourcesFit would still reject the node",
    )
    answer = cluster(reserved("n1").taint("gpu")).why_not(WEB)
    assert answer.sentence.endswith("n1 is tainted gpu:NoSchedule")
    assert answer.facts == (f"{FACT}, but another taint would still reject the node",)


def test_nodes_are_grouped_by_holder_with_the_usable_ones_first():
    others = [reserved(f"m{index}", uid=f"{index:08}", cpu="500m") for index in range(4)]
    facts = cluster(*others, reserved("n1"), reserved("n2")).why_not(WEB).facts
    assert facts[0] == FACT.replace("n1 is", "n1 and n2 are")
    assert facts[3:] == ("2 more nodes are reserved",)


def test_a_pod_that_tolerates_the_reservation_is_not_told_about_it():
    answer = cluster(reserved("n1").taint("gpu")).why_not(WEB.tolerates(KEY, operator="Exists"))
    assert (answer.facts, answer.helps[0].sentence) == ((), "a toleration for gpu:NoSchedule opens n1")


def test_no_suggestion_touches_the_reservation():
    nodes = reserved("n1"), reserved("n2").taint("gpu"), reserved("n3").unschedulable(), reserved("n4", cpu="500m")
    answer = cluster(*nodes).why_not(WEB)
    assert {one.kind for one in answer.helps} == {"addNode"}
    assert KEY.encode() not in msgspec.json.encode(answer)


def test_the_key_with_another_effect_is_an_ordinary_taint():
    answer = cluster(node("n1").taint(KEY, "x", "NoExecute")).why_not(WEB)
    assert (answer.facts, answer.helps[0].kind) == ((), "tolerate")


def test_a_new_node_does_not_inherit_the_reservation():
    (found,) = cluster(reserved("n1"), reserved("n2", uid="ffffffff")).found(WEB)
    assert (found.change.kind, found.change.new[0].spec.taints) == ("addNode", ())


def test_reserved_nodes_do_not_crowd_out_a_rare_node_type():
    small = [reserved(f"n{index}", uid=f"{index:08}", cpu="500m") for index in range(20)]
    made = cluster(*small, node("large").capacity(cpu="4"), pods=[pod("full").cpu("4").on("large")])
    assert {"like": "large"} in [one.change for one in made.why_not(WEB).helps]
