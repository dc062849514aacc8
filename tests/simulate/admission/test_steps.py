"""Disabling admission steps."""

from __future__ import annotations

import pytest

from scheduler.simulate.admission.steps import STEPS, disabled
from tests.simulate.admission.objects import limit_range, make, new_claim, new_pod, outcome, quota, storage_class

SPREAD = {
    "maxSkew": 1,
    "topologyKey": "zone",
    "whenUnsatisfiable": "DoNotSchedule",
    "labelSelector": {},
    "matchLabelKeys": ["a"],
}
CASES = {
    "NamespaceLifecycle": [new_pod(), make("Namespace", "default", {"deletionTimestamp": "2026-01-01T00:00:00Z"})],
    "LimitRanger": [new_pod(), limit_range(default={"cpu": 1})],
    "Priority": [new_pod()],
    "DefaultTolerationSeconds": [new_pod()],
    "DefaultStorageClass": [new_claim(), storage_class()],
    "RuntimeClass": [new_pod(runtimeClassName="y"), make("RuntimeClass")],
    "MatchLabelKeys": [new_pod(meta={"labels": {"a": "b"}}, topologySpreadConstraints=[SPREAD])],
    "PodLevelResources": [new_pod(resources={"limits": {"cpu": 1}})],
    "Validation": [new_pod(meta={"labels": {"a": "b c"}})],
    "ResourceQuota": [new_pod(), quota({"pods": 0})],
}


@pytest.mark.parametrize("step", STEPS)
def test_disabling_a_step_changes_the_outcome_within_the_block(step):
    expected = outcome(*CASES[step])
    with disabled(step):
        assert outcome(*CASES[step]) != expected
    assert outcome(*CASES[step]) == expected


def test_an_unknown_step_is_an_error():
    with pytest.raises(ValueError, match="steps: Typo"), disabled("Typo"):
        pass
