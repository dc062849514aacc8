"""Properties of all controllers, and the limits."""

from __future__ import annotations

import pytest

from scheduler.simulate.controllers.reconcile import reconcile
from scheduler.simulate.limits import MAX_ADDED_NODES, MAX_REPLICAS
from scheduler.simulate.whatif.nodes import AddNodes
from scheduler.simulate.whatif.scale import Scale
from scheduler.simulate.world import ChangeError, World
from tests.builders import node
from tests.simulate.controllers.workloads import (
    CREATED,
    applied,
    findings,
    names,
    pod_quota,
    reconciled,
    running,
    template,
    workload,
)

KINDS = ("Deployment", "ReplicaSet", "ReplicationController", "StatefulSet", "DaemonSet", "Job")


@pytest.mark.parametrize("kind", KINDS)
def test_an_unchanged_manifest_changes_nothing(kind: str) -> None:
    before = running(workload(kind))
    after = applied(before, workload(kind))
    assert len(after.pods) == 1
    assert (after.pods, after.rollouts, after.findings) == (before.pods, {}, [])


@pytest.mark.parametrize("kind", KINDS)
def test_a_changed_template_leaves_the_pods_to_the_rollout(kind: str) -> None:
    before = running(workload(kind))
    after = applied(before, workload(kind, template=template(serviceAccountName="other")))
    assert after.pods == before.pods
    assert bool(after.rollouts) == (kind in ("Deployment", "StatefulSet", "DaemonSet"))


@pytest.mark.parametrize("kind", KINDS)
def test_rejected_pods_are_reported_once(kind: str) -> None:
    result = reconciled(workload(kind, replicas=3, parallelism=3), pod_quota(1), *map(node, "abc"))
    assert reconcile(result) == []
    assert (len(result.pods), findings(result)) == (1, [("NotCreated", 2)])


def test_released_quota_goes_to_a_waiting_workload() -> None:
    result = reconciled(workload("Deployment", replicas=0), workload("Job"), pod_quota(1))
    Scale("Deployment", "", "w", 1).apply(result)
    assert findings(result) == [("NotCreated", 1)]
    Scale("Job", "", "w", 0).apply(result)
    assert (len(result.pods), findings(result)) == (1, [])


def test_an_operators_workload_gets_pods_and_a_deleted_one_does_not() -> None:
    owner = {"kind": "Database", "name": "d", "controller": True}
    assert names(reconciled(workload("StatefulSet", {"ownerReferences": [owner]}))) == ["w-0"]
    assert names(reconciled(workload("StatefulSet", {"deletionTimestamp": CREATED}))) == []


@pytest.mark.parametrize("sizes", [[1, 2_000_000_000], [MAX_REPLICAS] * 3])
def test_limits_apply_before_any_pod_is_created(sizes: list[int]) -> None:
    result = World([], [workload("Deployment", {"name": f"w{n}"}, replicas=size) for n, size in enumerate(sizes)])
    with pytest.raises(ChangeError, match="exceed the limit"):
        reconcile(result)
    assert not result.pods


@pytest.mark.parametrize("change", [Scale("Deployment", "", "w", 10**30), AddNodes(MAX_ADDED_NODES, "n1")])
def test_a_change_beyond_a_limit_does_nothing(change: Scale | AddNodes) -> None:
    result = running(workload("Deployment"))
    AddNodes(1, "n1").apply(result)
    before = result.objects()
    with pytest.raises(ChangeError, match="exceed the limit"):
        change.apply(result)
    assert result.objects() == before


def test_a_selector_must_match_the_template() -> None:
    result = reconciled(workload("Deployment", selector={"matchLabels": {"app": "other"}}))
    assert (names(result), findings(result)) == ([], [("NotCreated", 0)])
