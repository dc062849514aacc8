"""The index of pods by controller."""

from __future__ import annotations

from scheduler.simulate.controllers.ownership import Ownership
from tests.builders import pod
from tests.simulate.controllers.workloads import (
    names,
    reconciled,
    workload,
)
from tests.simulate.whatif.worlds import world


def test_the_index_follows_the_world() -> None:
    result, key = world(), ("Deployment", "default", "w")
    index = result.index(Ownership)
    replica = pod("a").owned_by("ReplicaSet", "w-h").label({"pod-template-hash": "h"})
    result.put(replica.build())
    assert index.pods(key) == [replica.build()]
    result.put(replica.set("status.phase", "Failed").build())
    assert index.pods(key) == []


def test_a_job_of_another_api_group_is_another_owner() -> None:
    owner = {"apiVersion": "batch.volcano.sh/v1alpha1", "kind": "Job", "name": "w", "controller": True}
    assert names(reconciled(pod("a").set("metadata.ownerReferences", [owner]), workload("Job"))) == ["a", "w-new-1"]
