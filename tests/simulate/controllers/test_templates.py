"""Copying pods and comparing them with templates."""

from __future__ import annotations

from scheduler.simulate.controllers.templates import as_submitted, matches_template
from tests.builders import pod


def test_a_pod_matches_a_template_that_it_extends() -> None:
    wanted = pod("t").cpu("0.5")
    assert matches_template(pod("p").cpu("500m").node_selector(a="b").build(), wanted.build())
    assert not matches_template(pod("p").cpu("1").build(), wanted.build())
    assert not matches_template(wanted.build(), wanted.node_selector(a="b").build())


def test_a_copy_regains_its_gates_and_loses_its_nodes_labels() -> None:
    wanted = pod("p").set("spec.schedulingGates", [{"name": "g"}]).build()
    assert as_submitted(pod("p").on("a").label({"topology.kubernetes.io/zone": "z"}).build(), wanted) == wanted
