"""Preemption beside another scheduler that always wins the freed room."""

from __future__ import annotations

import itertools

import pytest

from e2e.berth import Berth, events, placements, pod
from e2e.controlplane import wait_until


@pytest.mark.usefixtures("rights")
def test_fruitless_preemption_pauses_with_an_event(control_plane, add_nodes, emptied):
    api, numbers = control_plane.api, itertools.count()
    (node,) = add_nodes(1, cpu="2")
    pods = f"/api/v1/namespaces/{emptied}/pods"
    evicted = []

    def fill():
        api.create(pod(f"filler-{next(numbers)}", emptied, scheduler="other", cpu="1", nodeName=node))

    def refill_until_paused():
        victims = [one["metadata"]["name"] for one in api.list(pods) if "deletionTimestamp" in one["metadata"]]
        for name in victims:
            evicted.append(name)
            fill()  # before the victim is gone, so that Berth cannot win the race
            api.delete(f"{pods}/{name}", grace=0)
        assert len(evicted) <= 8
        return [one for one in events(control_plane, emptied, "urgent") if one["reason"] == "PreemptionBackoff"]

    api.apply({"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "ten"}, "value": 10})
    fill()
    fill()
    with Berth(control_plane):
        api.create(pod("urgent", emptied, cpu="2", priorityClassName="ten"))
        (event,) = wait_until("preemption is paused", refill_until_paused, timeout=60)
        assert event["note"].endswith(f"another scheduler took the freed room, most recently on node {node}")
        (spare,) = add_nodes(1, cpu="2")
        assert wait_until("the pod is bound", lambda: placements(control_plane, emptied)["urgent"]) == spare
