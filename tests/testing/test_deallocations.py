"""The claims that PostFilter gives up."""

import pytest

from tests.testing.device_cases import USES_CLAIM, claim, decide, node


def test_a_deallocated_claim_is_reported() -> None:
    nowhere = {"nodeSelectorTerms": [{"matchExpressions": [{"key": "nosuch", "operator": "Exists"}]}]}
    allocated = claim() | {"status": {"allocation": {"nodeSelector": nowhere}}}
    assert decide(*node("a"), allocated, **USES_CLAIM)["postfilter"]["deallocatedClaims"] == ["default/gpu"]


def test_a_deleted_leftover_claim_is_reported() -> None:
    leftover = claim("leftover")
    leftover["metadata"] |= {
        "annotations": {"resource.kubernetes.io/extended-resource-claim": "true"},
        "ownerReferences": [{"apiVersion": "v1", "kind": "Pod", "name": "p", "uid": "u", "controller": True}],
    }
    assert decide(*node("a"), leftover, gpus=1)["postfilter"]["deallocatedClaims"] == ["default/leftover"]


def test_nothing_is_reported_if_no_claim_is_given_up() -> None:
    assert "deallocatedClaims" not in decide(*node("a"), claim(count=2), **USES_CLAIM)["postfilter"]


@pytest.mark.parametrize(
    "order", [["DynamicResources", "DefaultPreemption"], ["DefaultPreemption", "DynamicResources"]]
)
def test_a_claim_that_only_preemption_finds_unavailable_is_kept_unless_preemption_runs_first(order: list[str]) -> None:
    nowhere = {"nodeSelectorTerms": [{"matchExpressions": [{"key": "nosuch", "operator": "Exists"}]}]}
    allocated = claim() | {"status": {"allocation": {"nodeSelector": nowhere}}}
    containers = [{"name": "c", "image": "i", "resources": {"requests": {"cpu": "4"}}}]
    metadata = {"name": "victim", "namespace": "default", "uid": "victim"}
    victim = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": metadata,
        "spec": {"nodeName": "a", "containers": containers},
    }
    plugins = {"postFilter": {"disabled": [{"name": "*"}], "enabled": [{"name": name} for name in order]}}
    config = {
        "apiVersion": "kubescheduler.config.k8s.io/v1",
        "kind": "KubeSchedulerConfiguration",
        "profiles": [{"plugins": plugins}],
    }
    found = decide(*node("a"), victim, allocated, config=config, containers=containers, priority=1, **USES_CLAIM)[
        "postfilter"
    ]
    assert "1 resourceclaim not available on the node" in found["message"]
    assert found.get("deallocatedClaims") == (["default/gpu"] if order[0] == "DefaultPreemption" else None)
