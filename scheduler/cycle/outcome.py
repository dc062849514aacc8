"""Describes a failed attempt for pod conditions, metrics and the queue."""

from __future__ import annotations

import logging
from typing import Final

import msgspec

from scheduler.framework.status import Code, Status

V2: Final = logging.INFO - 2
"""The log level of per-pod results, which kube-scheduler logs at -v 2."""

UNSCHEDULABLE: Final = "Unschedulable"
SCHEDULER_ERROR: Final = "SchedulerError"


class Failure(msgspec.Struct, frozen=True):
    """An attempt that did not end with a bound pod.

    - `reason`, `message`: the fields of the PodScheduled condition.
    - `unschedulable_plugins`, `pending_plugins`: the plugins whose hints requeue the pod; empty after an error.
    - `nominated_node`: the node to nominate, "" to clear the nomination, or None to leave it unchanged.
    - `room_lost`: whether the bind check stopped the pod, so that its node is not worth keeping for a retry.
    """

    reason: str
    message: str
    unschedulable_plugins: frozenset[str] = frozenset()
    pending_plugins: frozenset[str] = frozenset()
    nominated_node: str | None = ""
    room_lost: bool = False

    @property
    def rejected(self) -> bool:
        """Whether the pod was rejected, as opposed to the attempt ending in an error."""
        return self.reason == UNSCHEDULABLE


def error(message: str) -> Failure:
    """Return the failure for a scheduler error."""
    return Failure(SCHEDULER_ERROR, message)


def rejection(status: Status) -> Failure:
    """Return the failure for a rejection at Reserve, at Permit or while waiting on Permit.

    As in kube-scheduler, the message treats the chosen node as the only node.
    """
    listed = ", ".join(sorted(f"1 {reason}" for reason in status.reasons))
    message = f"0/1 nodes are available: {listed}." if listed else "0/1 nodes are available:"
    plugins = frozenset((status.plugin,))
    return Failure(UNSCHEDULABLE, message, plugins, plugins if status.code is Code.PENDING else frozenset())


def of_status(status: Status) -> Failure:
    """Return the failure for a rejection or error at Reserve, at Permit or while waiting on Permit."""
    return rejection(status) if status.rejected else error(status.message)


def of_binding(status: Status) -> Failure:
    """Return the failure for a rejection or error at PreBind or Bind. The pod is retried without waiting for events.

    Source: bindingCycle and handleSchedulingFailure in pkg/scheduler/schedule_one.go.
    """
    return Failure(UNSCHEDULABLE if status.rejected else SCHEDULER_ERROR, status.message)
