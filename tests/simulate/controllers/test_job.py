"""The Job controller."""

from __future__ import annotations

from typing import Any

import pytest

from scheduler.simulate.controllers.job import COMPLETION_INDEX
from scheduler.simulate.whatif.scale import Scale
from tests.simulate.controllers.workloads import (
    applied,
    names,
    reconciled,
    running,
    workload,
)


@pytest.mark.parametrize(
    ("fields", "pods"),
    [
        ({}, 3),
        ({"completions": 2}, 2),
        ({"suspend": True}, 0),
        ({"managedBy": "example.com/other"}, 0),
        ({"status": {"succeeded": 1}}, 0),
        ({"status": {"conditions": [{"type": "Failed", "status": "True"}]}}, 0),
        ({"status": {"conditions": [{"type": "Failed", "status": "False"}]}}, 3),
    ],
)
def test_number_of_pods(fields: dict[str, Any], pods: int) -> None:
    assert len(reconciled(workload("Job", parallelism=3, **fields)).pods) == pods


@pytest.mark.parametrize("manual", [True, False])
def test_generated_labels(manual: bool) -> None:
    (only,) = reconciled(workload("Job", {"uid": "u"}, manualSelector=manual)).pods.values()
    labels = {
        "job-name": "w",
        "controller-uid": "u",
        "batch.kubernetes.io/job-name": "w",
        "batch.kubernetes.io/controller-uid": "u",
    }
    assert only.metadata.labels == {"app": "w"} | ({} if manual else labels)


def test_the_lowest_open_indexes_run() -> None:
    status = {"succeeded": 1_000_000_000, "completedIndexes": "0,3-1000000001", "failedIndexes": "2"}
    result = reconciled(workload("Job", status=status, completionMode="Indexed", completions=2_000_000_000))
    Scale("Job", "", "w", 2).apply(result)
    assert [each.metadata.labels[COMPLETION_INDEX] for each in result.pods.values()] == ["1", "1000000002"]


def test_suspending_deletes_the_pods() -> None:
    assert names(applied(running(workload("Job")), workload("Job", suspend=True))) == []
