"""The ReplicaSet controller."""

from __future__ import annotations

from msgspec.structs import replace

from scheduler.api.objects import Container
from scheduler.simulate.whatif.nodes import Drain
from scheduler.simulate.whatif.scale import Scale
from tests.builders import pod
from tests.simulate.controllers.workloads import (
    applied,
    images,
    reconciled,
    running,
    template,
    workload,
)
from tests.simulate.whatif.worlds import nodes_of


def test_matching_pods_without_a_controller_are_adopted() -> None:
    result = reconciled(workload("ReplicaSet", replicas=2), pod("mine").label(app="w"), pod("other").label(app="x"))
    assert [len(each.metadata.owner_references) for each in result.pods.values()] == [1, 0, 1]


def test_an_evicted_pod_comes_back_with_the_new_template() -> None:
    result = applied(running(workload("ReplicaSet")), workload("ReplicaSet", template=template("app:2")))
    Drain("n1").apply(result)
    assert (nodes_of(result), images(result)) == ({"w-new-1": ""}, ["app:2"])


def test_new_replicas_keep_an_injected_sidecar() -> None:
    result = running(workload("ReplicaSet"))
    (first,) = result.pods.values()
    result.put(replace(first, spec=replace(first.spec, containers=(*first.spec.containers, Container(name="proxy")))))
    Scale("ReplicaSet", "", "w", 2).apply(result)
    assert [len(each.spec.containers) for each in result.pods.values()] == [2, 2]


def test_a_template_edited_inside_a_dump_is_mentioned() -> None:
    edited = replace(workload("StatefulSet", template=template("app:2")), stored=True)
    result = reconciled(*running(workload("StatefulSet")).objects(), edited)
    assert ["differ from its stored template" in each.message for each in result.findings] == [True]
