"""Barriers for changes that reach a component through a watch, some time after the write has returned."""

from __future__ import annotations

import uuid
from typing import TYPE_CHECKING

from e2e.berth import placements, pod
from e2e.controlplane import wait_until

if TYPE_CHECKING:
    from e2e.controlplane import ControlPlane

_LABEL = "example.com/barrier"


def wait_for_nodes(cluster: ControlPlane, node: str, *schedulers: str) -> None:
    """Wait until the named schedulers have seen every node change so far. `node` is any existing node.

    Nodes and pods have separate watches, so a pod can reach a scheduler before a node that was created earlier. Each
    watch is ordered: a scheduler that binds a probe pod by a new label of `node` has seen all earlier node changes.
    """
    name = cluster.create_namespace(f"barrier-{uuid.uuid4().hex}")
    cluster.api.patch(f"/api/v1/nodes/{node}", {"metadata": {"labels": {_LABEL: name}}}, kind="merge")
    spec = {"nodeSelector": {_LABEL: name}, "tolerations": [{"operator": "Exists"}]}
    probes = cluster.api.create_all(pod(each, name, scheduler=each, cpu="0", **spec) for each in schedulers)
    try:
        wait_until(f"{', '.join(schedulers)} to see {node}", lambda: all(placements(cluster, name).values()))
    finally:
        for probe in probes:
            cluster.api.delete(cluster.api.path(probe), grace=0)


def wait_for_permission(cluster: ControlPlane, user: str, **attributes: str) -> None:
    """Wait until RBAC allows a request: `verb` with `path`, or `verb` with `resource` and optionally `namespace`."""
    spec = {"user": user, "nonResourceAttributes" if "path" in attributes else "resourceAttributes": attributes}
    review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SubjectAccessReview", "metadata": {}, "spec": spec}
    wait_until(f"{user} to be allowed {attributes}", lambda: cluster.api.create(review)["status"]["allowed"])
