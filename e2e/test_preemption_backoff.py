"""Preemption beside another scheduler that always wins the freed room, and under a policy that denies deletions."""

from __future__ import annotations

import itertools
from contextlib import ExitStack
from functools import partial

import pytest

from e2e.berth import Berth, events, placements, pod
from e2e.controlplane import ApiError, wait_until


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


def deny_deletions(api, cleanup, namespace):
    """Deny the deletion of the namespace's pods that have the label `keep`."""
    common = {"apiVersion": "admissionregistration.k8s.io/v1", "metadata": {"name": "keep-pods"}}
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["DELETE"], "resources": ["pods"]}
    match = {
        "resourceRules": [rule],
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": namespace}},
        "objectSelector": {"matchLabels": {"keep": "true"}},
    }
    policy = {"matchConstraints": match, "validations": [{"expression": "false", "message": "this pod must stay"}]}
    binding = {"policyName": "keep-pods", "validationActions": ["Deny"]}
    for kind, spec in (("ValidatingAdmissionPolicy", policy), ("ValidatingAdmissionPolicyBinding", binding)):
        cleanup.callback(api.delete, api.path(api.create({**common, "kind": kind, "spec": spec})))


@pytest.mark.usefixtures("rights")
def test_a_denied_deletion_backs_off_with_an_event(control_plane, add_nodes, emptied):
    api = control_plane.api
    (node,) = add_nodes(1, cpu="1")
    api.apply({"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "ten"}, "value": 10})
    victim = pod("kept", emptied, cpu="1", nodeName=node)
    victim["metadata"]["labels"] = {"keep": "true"}
    path = api.path(api.create(victim))

    def is_denied():
        try:
            api.request("DELETE", path, {"apiVersion": "v1", "kind": "DeleteOptions", "dryRun": ["All"]})
        except ApiError as exc:
            return "must stay" in str(exc)
        return False

    def failures():
        return [one["note"] for one in events(control_plane, emptied, "urgent") if one["reason"] == "PreemptionFailed"]

    def mark():
        conditions = api.get(path)["status"].get("conditions", ())
        return next((one["status"] for one in conditions if one["type"] == "DisruptionTarget"), None)

    with ExitStack() as cleanup, Berth(control_plane, name="denied") as berth:
        deny_deletions(api, cleanup, emptied)
        cleanup.callback(release := partial(api.patch, path, {"metadata": {"labels": None}}, kind="merge"))
        wait_until("the policy is in force", is_denied)
        api.create(pod("urgent", emptied, cpu="1", priorityClassName="ten"))
        wait_until("the second pause", lambda: "paused for 2s" in berth.log)
        assert "'keep-pods' denied request: this pod must stay" in wait_until("an event", failures)[0]
        wait_until("the victim is not marked", lambda: mark() == "False")
        assert "Traceback" not in berth.log
        release()
        wait_until("the victim is deleted", lambda: "deletionTimestamp" in api.get(path)["metadata"], timeout=60)
        assert mark() == "True"
