"""Pods evicted on a real API server by Berth, beside what kube-scheduler does in the same situation."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import pytest

from e2e.barriers import wait_for_nodes
from e2e.berth import Berth, events, pod
from e2e.controlplane import wait_until

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from e2e.controlplane import ControlPlane

URGENT = "urgent"
VICTIMS = ("cheap-0", "cheap-1")


@pytest.fixture(scope="module")
def schedulers(control_plane: ControlPlane, rights: None) -> Iterator[None]:
    kind = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass"}
    control_plane.api.apply({**kind, "metadata": {"name": URGENT}, "value": 1000})
    control_plane.start_kube_scheduler()
    try:
        with Berth(control_plane):
            yield
    finally:
        control_plane.stop_component("kube-scheduler")


def read(control_plane: ControlPlane, namespace: str, name: str) -> dict[str, Any]:
    found: dict[str, Any] = control_plane.api.get(f"/api/v1/namespaces/{namespace}/pods/{name}")
    return found


def preempt(control_plane: ControlPlane, namespace: str, scheduler: str, node: str) -> dict[str, Any]:
    """Fill a node, ask for its room with a pod that matters more, and tell what was seen."""
    wait_for_nodes(control_plane, node, scheduler)
    on_node = {"nodeSelector": {"kubernetes.io/hostname": node}}
    for name in VICTIMS:
        control_plane.api.create(pod(name, namespace, scheduler=scheduler, cpu="1", **on_node))
    wait_until(
        "the victims are bound", lambda: all(read(control_plane, namespace, v)["spec"].get("nodeName") for v in VICTIMS)
    )
    control_plane.api.create(
        pod("urgent", namespace, scheduler=scheduler, cpu="2", priorityClassName=URGENT, **on_node)
    )

    def leaving() -> list[dict[str, Any]]:
        victims = [read(control_plane, namespace, name) for name in VICTIMS]
        return victims if all("deletionTimestamp" in victim["metadata"] for victim in victims) else []

    victims = wait_until("the victims are being deleted", leaving)
    nominated = wait_until(
        "the pod is nominated", lambda: read(control_plane, namespace, "urgent")["status"].get("nominatedNodeName")
    )

    def wait_for_event(name: str, text: str) -> None:
        wait_until(
            f"{scheduler}: an event about {name} with {text!r}",
            lambda: any(text in event["note"] for event in events(control_plane, namespace, name)),
        )

    for name in VICTIMS:
        wait_for_event(name, "Successfully assigned")
        wait_for_event(name, "Preempted by")
    # One victim at a time: otherwise timing decides whether the pod is retried between the two deletions.
    for victim, text in zip(victims, ("terminating pod", "Successfully assigned"), strict=True):
        control_plane.api.delete(control_plane.api.path(victim), grace=0)
        wait_for_event("urgent", text)
    assert read(control_plane, namespace, "urgent")["spec"]["nodeName"] == node
    uid = read(control_plane, namespace, "urgent")["metadata"]["uid"]

    def told(name: str) -> list[dict[str, Any]]:
        found = events(control_plane, namespace, name)
        return sorted((_event(event, uid, node) for event in found), key=str)

    return {
        "nominated": nominated == node,
        "conditions": [_condition(victim, scheduler) for victim in victims],
        "events": {name: told(name) for name in (*VICTIMS, "urgent")},
    }


def _event(event: dict[str, Any], uid: str, node: str) -> dict[str, Any]:
    shown = {key: event.get(key) for key in ("type", "reason", "action", "note", "related")}
    shown["note"] = (
        str(shown["note"])
        .replace(uid, "UID")
        .replace(node, "NODE")
        .replace(event["metadata"]["namespace"], "NAMESPACE")
    )
    return shown


def _condition(victim: dict[str, Any], scheduler: str) -> dict[str, Any]:
    (condition,) = (one for one in victim["status"]["conditions"] if one["type"] == "DisruptionTarget")
    shown = {key: value for key, value in condition.items() if key not in ("lastTransitionTime", "lastProbeTime")}
    return {**shown, "message": condition["message"].replace(scheduler, "SCHEDULER")}


@pytest.mark.usefixtures("schedulers")
def test_victims_are_told_and_deleted_as_by_kube_scheduler(
    control_plane: ControlPlane, add_nodes: Callable[..., list[str]], emptied: str
) -> None:
    seen = {}
    for scheduler, node in zip(("berth", "default-scheduler"), add_nodes(2, cpu="2"), strict=True):
        namespace = control_plane.create_namespace(f"{emptied}-{scheduler}")
        seen[scheduler] = preempt(control_plane, namespace, scheduler, node)
        control_plane.api.delete(f"/api/v1/namespaces/{namespace}/pods", grace=0)
    assert seen["berth"] == seen["default-scheduler"]
    assert seen["berth"]["nominated"]
