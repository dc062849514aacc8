"""The taint with which Berth reserves a node against other schedulers."""

from __future__ import annotations

import hashlib
import re
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.node import Taint
from scheduler.api.tolerations import NO_SCHEDULE

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.api.node import Node

KEY: Final = "status-taint.cluster-autoscaler.kubernetes.io/berth-reserved"
"""Cluster Autoscaler treats a taint with this prefix as a passing state: the node stays ready, and new nodes that are
modelled on it do not get the taint. Karpenter has no such prefix, but never copies a node's taints."""

_UID_LENGTH: Final = 8
_MAX_OWNER: Final = 63 - 1 - _UID_LENGTH
_PLAIN_OWNER: Final = re.compile(rf"[a-z0-9][a-z0-9.-]{{0,{_MAX_OWNER - 1}}}")


def owner_for(scheduler_name: str) -> str:
    """Return how a taint's value names a scheduler: by its name, or by a digest if the name does not fit."""
    if _PLAIN_OWNER.fullmatch(scheduler_name):
        return scheduler_name
    return hashlib.sha256(scheduler_name.encode()).hexdigest()[:16]


def taint_for(scheduler_name: str, uid: str, time_added: str | None = None) -> Taint:
    """Return the taint for a pod. Its value is SCHEDULER_UID, with only the start of the UID and no tenant's name."""
    return Taint(key=KEY, value=f"{owner_for(scheduler_name)}_{_short(uid)}", effect=NO_SCHEDULE, time_added=time_added)


def is_reservation(taint: Taint) -> bool:
    """Return whether any Berth release has set this taint."""
    return taint.key == KEY and taint.effect == NO_SCHEDULE


def find_reservation(taints: Iterable[Taint]) -> Taint | None:
    """Return a node's reservation, or None. The API server allows one taint for each key and effect."""
    return next(filter(is_reservation, taints), None)


def owner_of(taint: Taint) -> str:
    """Return the scheduler that a reservation belongs to, as `owner_for` names it."""
    return taint.value.partition("_")[0]


def is_owned_by(taint: Taint, scheduler_names: Iterable[str]) -> bool:
    """Return whether a taint is a reservation of one of these schedulers."""
    return is_reservation(taint) and owner_of(taint) in map(owner_for, scheduler_names)


def is_held_by(taint: Taint, scheduler_name: str, uid: str) -> bool:
    """Return whether a reservation names this pod. Other pods may share it."""
    return taint.value == taint_for(scheduler_name, uid).value


def without_reservation(node: Node, scheduler_names: Iterable[str] | None = None) -> Node:
    """Return a node without its reservation, if that belongs to one of these schedulers, or to any if they are None."""
    taint = find_reservation(node.spec.taints) if node.spec.taints else None
    if taint is None or (scheduler_names is not None and not is_owned_by(taint, scheduler_names)):
        return node
    return replace(node, spec=replace(node.spec, taints=tuple(one for one in node.spec.taints if one is not taint)))


def _short(uid: str) -> str:
    """Return the start of a UID. A UID that is not a UUID is hashed, so that the result is a valid taint value."""
    start = uid[:_UID_LENGTH]
    return start if re.fullmatch(r"[0-9a-f]{8}", start) else hashlib.sha256(uid.encode()).hexdigest()[:_UID_LENGTH]
