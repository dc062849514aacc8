"""Profile dra: a pod that needs devices."""

from __future__ import annotations

from typing import TYPE_CHECKING

from e2e.oracle.cases.dra.allocations import add_other_claims
from e2e.oracle.cases.dra.claims import add_claims
from e2e.oracle.cases.dra.draft import Draft
from e2e.oracle.cases.dra.extended import add_extended_resources
from e2e.oracle.cases.dra.limit import add_large_claim
from e2e.oracle.cases.dra.pools import add_pools, add_taint_rules
from e2e.oracle.cases.dra.requests import add_classes

if TYPE_CHECKING:
    from e2e.oracle.cases.case import Case


def dra(case: Case) -> None:
    """Add devices and the pod's need for them. In a mixed case, call this after the other profiles."""
    draft = Draft(case)
    if case.p(0.03):
        add_large_claim(draft)
        return
    if draft.uses("admin"):
        case.ns("default")["metadata"]["labels"]["resource.kubernetes.io/admin-access"] = "true"
    add_classes(draft)
    add_pools(draft)
    if draft.uses("taints"):
        add_taint_rules(draft)
    add_other_claims(draft)
    if draft.uses("extended"):
        add_extended_resources(draft)
        if case.p(0.35):
            add_claims(draft, most=2)
    else:
        add_claims(draft, most=case.r.choice([2, 3, 4, 5]))
