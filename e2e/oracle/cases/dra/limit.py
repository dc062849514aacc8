"""Generates claims near the limit of 32 devices."""

from __future__ import annotations

from typing import TYPE_CHECKING

from e2e.oracle.cases.dra.claims import refer
from e2e.oracle.cases.dra.draft import GPU
from e2e.oracle.cases.dra.pools import publish
from e2e.oracle.cases.dra.requests import add_class

if TYPE_CHECKING:
    from e2e.oracle.cases.case import Object
    from e2e.oracle.cases.dra.draft import Draft

_LIMIT = 32
_ALL = 0
"""Stands for allocation mode All among the counts."""


def add_large_claim(draft: Draft) -> None:
    """Add pools of interchangeable devices, and a claim whose larger alternatives may exceed the limit.

    A node has at least 32 free devices or none. With fewer, a failing search would try all their subsets.
    """
    r = draft.r
    add_class(draft, "any", [])
    for node in map(draft.case.name, draft.case.nodes[:5]):
        devices = [{"name": f"dev-{number}"} for number in range(r.choice([_LIMIT, _LIMIT + 1, 40]))]
        publish(draft, GPU, node, [{"nodeName": node, "devices": devices}])
    # It is an error if even the smallest alternatives exceed the limit together.
    smallest = r.choice([[1], [32], [2, 10], [16, 16], [4, 8, 20], [1, 1, 1]])
    if draft.uses("errors", 0.7):
        smallest = r.choice([[33], [16, 17], [_ALL], [_ALL, 1]])
    requests = []
    for number, count in enumerate(smallest):
        if draft.p(0.75):
            counts = [*r.sample([_ALL, 12, 20, 30, 31, 32, 33], r.randint(1, 3)), count]
            request = {"firstAvailable": [{"name": f"s{i}", **_exactly(one)} for i, one in enumerate(counts)]}
        else:
            request = {"exactly": _exactly(count)}
        requests.append({"name": f"r{number}", **request})
    refer(draft, draft.add_claim("large", {"requests": requests}))


def _exactly(count: int) -> Object:
    return {"deviceClassName": "any", **({"allocationMode": "All"} if count == _ALL else {"count": count})}
