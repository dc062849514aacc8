"""Admission rules that are reported instead of simulated."""

from __future__ import annotations

import pytest

from tests.simulate.admission.objects import applied, host, limit_range, make, new_pod, quota


def rules(resource):
    return [{"operations": ["CREATE"], "resources": [resource]}]


@pytest.mark.parametrize(
    ("items", "text"),
    [
        ([make("MutatingWebhookConfiguration", webhooks=[{"rules": rules("pods")}])], "MutatingWebhookConfiguration x"),
        (
            [make("ValidatingAdmissionPolicy", spec={"matchConstraints": {"resourceRules": rules("*")}})],
            "ValidatingAdmissionPolicy x",
        ),
        ([make("Namespace", "default", {"labels": {"pod-security.kubernetes.io/enforce": "baseline"}})], "baseline"),
        ([quota({"count/jobs.batch": 1})], "count/jobs.batch"),
        ([limit_range("a", default={"cpu": 1}), limit_range("b", default={"cpu": 2})], "different defaults for cpu"),
        ([new_pod(requests={"a.io/gpu": 1})], "a.io/gpu without a limit"),
        ([host("n"), *(new_pod(name, {"cpu": 3}, nodeName="n") for name in "pq")], "exceed its cpu;"),
    ],
)
def test_each_unsimulated_rule_is_reported_once(items, text):
    (finding,) = applied(*items, new_pod("a"), new_pod("b")).findings
    assert finding.kind == "NotSimulated"
    assert text in str(finding)


def test_assigned_pods_that_fit_are_not_reported():
    assert not applied(host("n"), new_pod("p", {"cpu": 4}, nodeName="n")).findings


def test_webhooks_for_other_resources_are_not_reported():
    assert not applied(make("ValidatingWebhookConfiguration", webhooks=[{"rules": rules("ingresses")}])).findings
