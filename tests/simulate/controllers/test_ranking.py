"""The order of deletion."""

from __future__ import annotations

from scheduler.simulate.controllers.ranking import DELETION_COST, job_order, replica_order
from tests.builders import pod
from tests.simulate.controllers.workloads import (
    CREATED,
)


def test_deletion_cost_counts_for_replicas_but_not_for_jobs() -> None:
    old = pod("old").on("a").set("metadata.creationTimestamp", CREATED).build()
    costly = pod("costly").on("b").merge("metadata.annotations", {DELETION_COST: "9"}).build()
    pending = pod("pending").build()
    assert replica_order([old, costly, pending], 2e9) == [pending, old, costly]
    assert job_order([old, costly, pending]) == [pending, costly, old]
