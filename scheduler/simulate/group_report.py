"""The groups, queues and evictions at the end of a simulation with a Volcano profile."""

from __future__ import annotations

import msgspec

from scheduler.explain.views import QueueView  # noqa: TC001 - msgspec resolves annotations at run time


class GroupOutcome(msgspec.Struct, frozen=True, rename="camel"):
    """A PodGroup (namespace/name). `placed` includes succeeded pods, and `pending` those not created yet."""

    group: str
    queue: str
    phase: str
    min_member: int
    placed: int
    pending: int
    message: str


class EvictedPod(msgspec.Struct, frozen=True):
    """A pod that the action preempt or reclaim evicted."""

    pod: str
    node: str
    group: str
    action: str


class GroupReport(msgspec.Struct, frozen=True):
    """The outcome of the Volcano profile. `queues` is what `berth queues` would show."""

    groups: tuple[GroupOutcome, ...]
    queues: tuple[QueueView, ...]
    evictions: tuple[EvictedPod, ...]
    scores: dict[str, dict[str, dict[str, float]]] = {}
    """For each scored pod, the scores of its node and the next best, by node and plugin."""


class RoomLimits(msgspec.Struct, frozen=True):
    """What a Volcano profile requires of the room for some pods, beyond their requests.

    If there are `domains`, all pods need nodes with the same value in it. `unsearched` names further requirements.
    """

    domains: dict[str, str] | None = None
    unsearched: tuple[str, ...] = ()
