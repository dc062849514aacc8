"""The claims that PostFilter gives up."""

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
