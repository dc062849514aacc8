"""Generates the claims of the pod to be placed, named directly or through templates."""

from __future__ import annotations

from typing import TYPE_CHECKING

from e2e.oracle.cases.dra.allocations import add_own_allocated
from e2e.oracle.cases.dra.draft import owned_by
from e2e.oracle.cases.dra.requests import claim_spec

if TYPE_CHECKING:
    from e2e.oracle.cases.case import Object
    from e2e.oracle.cases.dra.draft import Draft

_DEFECTS = (
    "missing",
    "deleted",
    "elsewhere",
    "not created",
    "not needed",
    "not needed",
    "other owner",
    "no controller",
)


def add_claims(draft: Draft, most: int) -> None:
    """Give the pod claims for about `most` devices or fewer."""
    number = min(most, draft.r.choice([1, 1, 1, 2, 2, 3]))
    # kube-scheduler deallocates one unavailable claim, chosen at random, so only one may qualify.
    releasable = True
    for index in range(number):
        name = f"claim-{number - index}"
        if draft.free and draft.uses("allocated", 0.65):
            claim = add_own_allocated(draft, name, releasable=releasable)
            releasable = any(user["name"] != "target" for user in claim["status"]["reservedFor"]) and releasable
        else:
            claim = draft.add_claim(name, claim_spec(draft, most // number))
        refer(draft, claim, draft.r.choice(_DEFECTS) if draft.p(0.05) else "")


def refer(draft: Draft, claim: Object, defect: str = "") -> None:
    """Make the pod use a claim, optionally with one of the defects that keep it from doing so."""
    pod, metadata = draft.case.pod, claim["metadata"]
    entry = {"name": f"uses-{metadata['name']}"}
    if defect == "missing":
        draft.case.objs.remove(claim)
    elif defect == "deleted":
        metadata.update(
            deletionTimestamp="2026-11-20T00:00:00Z", finalizers=["resource.kubernetes.io/delete-protection"]
        )
    elif defect == "elsewhere":
        metadata["namespace"] = draft.case.ns("other")["metadata"]["name"]
    if defect in _DEFECTS[3:] or draft.p(0.3):
        reference = {"resourceClaimTemplateName": "template"}
        uid = "uid-earlier" if defect == "other owner" else "uid-target"
        metadata["ownerReferences"] = owned_by("target", uid, controller=defect != "no controller")
        if defect != "not created":
            created = {} if defect == "not needed" else {"resourceClaimName": metadata["name"]}
            pod["status"].setdefault("resourceClaimStatuses", []).append(entry | created)
    else:
        reference = {"resourceClaimName": metadata["name"]}
    pod["spec"].setdefault("resourceClaims", []).append(entry | reference)
    if draft.p(0.9):
        draft.case.container().setdefault("resources", {}).setdefault("claims", []).append(entry)
