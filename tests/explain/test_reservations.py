"""The reservations in a running scheduler's views of pods and nodes."""

from __future__ import annotations

from scheduler.api.reservation import KEY
from scheduler.app.explain_backend import LiveDecisions
from scheduler.cycle.reserver import Reservation
from scheduler.explain.explanation import explain, story
from scheduler.explain.text.nodes import node_parts
from tests.builders import node, pod
from tests.cycle.reservations.conftest import reserving
from tests.cycle.reservations.rig import BACKLOG, full_nodes, urgent
from tests.cycle.rig import Rig
from tests.explain.text.test_groups import lines
from tests.fakes.reserved import FACT, HOLDER, reserved
from tests.volcano.explain.rig import ExplainRig

__all__ = ["reserving"]

NOW = 1000.0
HELD = Reservation("n1", "default/p", False, "preemption", NOW + 90, True)


class Held:
    """Reservations that all belong to the pods with these names."""

    def __init__(self, names, *reservations):
        self._names, self._reservations = names, reservations

    def of_pod(self, info):
        return list(self._reservations) if info.name in self._names else []

    def on_node(self, name):
        return [one for one in self._reservations if one.node == name]


def api_of(*objects, held=None):
    rig = Rig()
    rig.put(*objects)
    rig.scheduler.reservations = held
    return LiveDecisions(rig.scheduler, None, leads=lambda: True, synced=lambda: True, clock=lambda: NOW)


def pod_lines(api, name):
    return lines(story(explain(api.pod("default", name), time=api.overview().time)))


def node_lines(api, name):
    return lines(node_parts(api.node(name), api.nodes()))


def test_a_holder_and_its_node_show_the_cause_and_the_deadline():
    api = api_of(node("n1"), node("n2"), pod("p"), pod("q"), held=Held({"p"}, HELD))
    sentence = (
        "n1 is reserved for pod default/p, which preempts pods there. "
        "The reservation ends with the bind, or in 1m30s at the latest."
    )
    assert pod_lines(api, "p")[1] == sentence
    assert sentence in node_lines(api, "n1")
    assert (api.pod("default", "q").reservations, api.node("n2").reservations) == ((), ())


def test_a_gangs_nodes_are_grouped_by_their_state():
    first = HELD._replace(holder="default/g", is_gang=True, cause="starvation")
    others = first._replace(node="n2", until=NOW + 120), first._replace(node="n3", in_place=False)
    placed, waiting = pod_lines(api_of(pod("p"), held=Held({"p"}, *others, first)), "p")[1:3]
    assert placed.startswith("n1 and n2 are reserved for PodGroup default/g, which lost room to another scheduler's")
    assert placed.endswith("in 2m at the latest.")
    assert waiting.startswith("n3 is to be reserved for PodGroup default/g")
    assert "at the latest" not in waiting


def test_a_volcano_member_shows_the_reservations_of_its_gang():
    rig = ExplainRig(1)
    rig.add_gang("g", 2)
    rig.scheduler.reservations = Held({"g1"}, HELD._replace(holder="default/g", is_gang=True))
    assert [(one.node, one.holder) for one in rig.api.pod("default", "g1").reservations] == [("n1", "default/g")]


def test_a_standby_shows_no_reservations():
    api = api_of(node("n1"), pod("p"))
    assert (api.pod("default", "p").reservations, api.node("n1").reservations) == ((), ())


async def test_another_releases_reservation_is_explained():
    api = api_of(reserved("n1", owner="second"), HOLDER.scheduler("second"), pod("p"))
    fact = FACT.replace("berth", "second")
    assert (await api.evaluate("default", "p")).why_not.facts == (fact,)
    assert f"{fact}." in node_lines(api, "n1")


def test_a_taints_value_stays_text():
    text = "\n".join(node_lines(api_of(node("n1").taint(KEY, "a\x1b[2J_0")), "n1"))
    assert "is reserved by scheduler a" in text
    assert "\x1b" not in text


async def test_a_preemptor_is_shown_the_node_that_was_tainted_for_it(reserving):
    rig = reserving(*full_nodes(2), BACKLOG, urgent("p", on="n1"))
    await rig.steps()
    api = LiveDecisions(rig.scheduler, None, leads=lambda: True, synced=lambda: True, clock=rig.clock)
    assert rig.tainted == ["n1"]
    sentence = pod_lines(api, "p")[1]
    assert sentence.startswith("n1 is reserved for pod default/p, which preempts pods there.")
    assert sentence in node_lines(api, "n1")
    assert api.nodes().taints == ("", "")
