"""A pending pod of Berth, and nodes that are reserved for it."""

from __future__ import annotations

from scheduler.api.reservation import KEY, taint_for
from tests.builders import NodeBuilder, node, pod

UID = "0a1b2c3d-0000-4000-8000-000000000000"
HOLDER = pod("urgent").namespace("bank").uid(UID).cpu("3").scheduler("berth")
FACT = "n1 is reserved by scheduler berth for pod bank/urgent. The reservation ends by itself"


def reserved(name: str, *, owner: str = "berth", uid: str = UID, cpu: str = "4") -> NodeBuilder:
    """Return a node that a scheduler has reserved for the pod with this UID."""
    return node(name).capacity(cpu=cpu).taint(KEY, taint_for(owner, uid).value)
