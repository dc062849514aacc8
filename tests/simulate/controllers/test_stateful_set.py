"""The StatefulSet controller."""

from __future__ import annotations

from typing import Any

import pytest

from scheduler.api.objects import PersistentVolumeClaim
from scheduler.simulate.whatif.scale import Scale
from tests.simulate.controllers.workloads import (
    applied,
    findings,
    images,
    names,
    reconciled,
    running,
    template,
    workload,
)

CLAIMS = [{"metadata": {"name": "data"}, "spec": {"resources": {"requests": {"storage": "1Gi"}}}}]


@pytest.mark.parametrize(("policy", "claims"), [("Retain", ["data-w-5", "data-w-6"]), ("Delete", ["data-w-5"])])
def test_ordinals_and_claim_retention(policy: str, claims: list[str]) -> None:
    result = running(
        workload(
            "StatefulSet",
            replicas=2,
            ordinals={"start": 5},
            volumeClaimTemplates=CLAIMS,
            persistentVolumeClaimRetentionPolicy={"whenScaled": policy},
        )
    )
    Scale("StatefulSet", "", "w", 1).apply(result)
    assert names(result) == ["w-5"]
    assert [(name, claim.metadata.labels) for (_, name), claim in result.of(PersistentVolumeClaim).items()] == [
        (name, {"app": "w"}) for name in claims
    ]


def test_only_ordered_pods_wait_for_their_predecessor() -> None:
    assert reconciled(workload("StatefulSet", replicas=2)).waits_for == {("default", "w-1"): ("default", "w-0")}
    assert reconciled(workload("StatefulSet", replicas=2, podManagementPolicy="Parallel")).waits_for == {}


@pytest.mark.parametrize(("policy", "expected"), [("OrderedReady", [("NotCreated", 2)]), ("Parallel", [])])
def test_an_unready_pod_blocks_ordered_growth(policy: str, expected: list[object]) -> None:
    result = running(workload("StatefulSet", podManagementPolicy=policy), ready="False")
    Scale("StatefulSet", "", "w", 3).apply(result)
    assert findings(result) == expected


@pytest.mark.parametrize(
    ("strategy", "second"), [({"rollingUpdate": {"partition": 2}}, "app:1"), ({"type": "OnDelete"}, "app:2")]
)
def test_the_revision_of_new_ordinals(strategy: dict[str, Any], second: str) -> None:
    update = workload("StatefulSet", replicas=3, template=template("app:2"), updateStrategy=strategy)
    assert images(applied(running(workload("StatefulSet")), update)) == ["app:1", second, "app:2"]
