"""Quota usage and scopes."""

from __future__ import annotations

import pytest

from scheduler.simulate.admission.quota_usage import in_scope, usage_of
from tests.simulate.admission.objects import make, new_claim, new_pod, quota


def test_pod_usage_includes_overhead():
    usage = usage_of(new_pod("p", {"cpu": 1}, {"cpu": 2, "a.io/gpu": 1}, overhead={"cpu": 1}))
    expected = {"pods": 1, "count/pods": 1, "cpu": 2, "requests.cpu": 2, "limits.cpu": 3, "requests.a.io/gpu": 1}
    assert {name: amount.value() for name, amount in usage.items()} == expected


def test_a_finished_pod_counts_only_as_an_object():
    assert list(usage_of(make("Pod", status={"phase": "Failed"}))) == ["count/pods"]


@pytest.mark.parametrize(
    ("scope", "inside", "outside"),
    [
        ("Terminating", new_pod(activeDeadlineSeconds=5), new_pod()),
        ("NotTerminating", new_pod(), new_claim()),
        ("BestEffort", new_pod(requests={"cpu": 0}), new_pod(requests={"memory": 1})),
        ("NotBestEffort", new_pod(resources={"limits": {"cpu": 1}}), new_pod()),
        ("PriorityClass", new_pod(priorityClassName="a"), new_pod()),
        ("VolumeAttributesClass", new_claim(volumeAttributesClassName="a"), new_claim()),
    ],
)
def test_scopes(scope, inside, outside):
    assert [in_scope(quota({}, scopes=[scope]), each) for each in (inside, outside)] == [True, False]


@pytest.mark.parametrize(("operator", "expected"), [("In", ["a"]), ("NotIn", ["", "b"]), ("DoesNotExist", [""])])
def test_scope_selectors(operator, expected):
    scoped = quota(
        {}, scopeSelector={"matchExpressions": [{"scopeName": "PriorityClass", "operator": operator, "values": ["a"]}]}
    )
    assert [name for name in ("", "a", "b") if in_scope(scoped, new_pod(priorityClassName=name))] == expected
