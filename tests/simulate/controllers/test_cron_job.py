"""The CronJob controller."""

from __future__ import annotations

from typing import Any

import pytest

from scheduler.simulate.controllers.reconcile import reconcile
from tests.simulate.controllers.workloads import (
    CREATED,
    findings,
    reconciled,
    running,
    template,
    workload,
)

JOB = {"spec": {"parallelism": 2, "template": template()}}


@pytest.mark.parametrize(
    ("fields", "pods", "kind"),
    [
        ({}, 2, "Note"),
        ({"suspend": True}, 0, "Note"),
        ({"metadata": {"creationTimestamp": CREATED}}, 0, "NotSimulated"),
    ],
)
def test_only_a_new_cron_job_runs_once(fields: dict[str, Any], pods: int, kind: str) -> None:
    result = reconciled(workload("CronJob", jobTemplate=JOB, **fields))
    reconcile(result)
    assert (len(result.pods), findings(result)) == (pods, [(kind, 0)])


@pytest.mark.parametrize(("policy", "pods"), [("Allow", 3), ("Forbid", 2), ("Replace", 2)])
def test_runs_overlap_only_if_allowed(policy: str, pods: int) -> None:
    before = running(
        workload("Job", {"name": "w-1", "ownerReferences": [{"kind": "CronJob", "name": "w", "controller": True}]})
    )
    cron_job = workload("CronJob", jobTemplate=JOB, concurrencyPolicy=policy)
    assert len(reconciled(*before.objects(), *before.workloads, cron_job).pods) == pods
