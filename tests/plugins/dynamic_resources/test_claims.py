"""Finding a pod's claims."""

import pytest

from scheduler.plugins.dynamic_resources.claims import ClaimError, claims_of
from tests.builders import info, pod
from tests.fakes.devices import claim, cluster_with, user


def from_template(*statuses):
    builder = pod("p").add("spec.resourceClaims", {"name": "gpu", "resourceClaimTemplateName": "t"})
    return builder.set("status.resourceClaimStatuses", [{"name": "gpu", "resourceClaimName": s} for s in statuses])


@pytest.mark.parametrize(
    ("builder", "message"),
    [
        (user("p", "missing"), 'could not find ResourceClaim "default/missing"'),
        (user("p", "deleted"), 'resourceclaim "deleted" is being deleted'),
        (from_template(), "ResourceClaim not created yet"),
        (from_template("plain"), "Pod is not owner"),
    ],
)
def test_unusable_claims(builder, message):
    cluster = cluster_with(claim("plain"), claim("deleted", metadata={"deletionTimestamp": "2026-01-01T00:00:00Z"}))
    with pytest.raises(ClaimError, match=message):
        claims_of(info(builder), cluster.objects)


def test_a_claim_counts_once_and_an_unneeded_one_not_at_all():
    twice = user("p", "c", builder=from_template(None)).add(
        "spec.resourceClaims", {"name": "x", "resourceClaimName": "c"}
    )
    assert claims_of(info(twice), cluster_with(claim("c")).objects) == [claim("c")]
