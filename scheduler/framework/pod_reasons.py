"""The contract with node autoscalers: the reason in the PodScheduled condition for each state in which a pod waits.

Karpenter and Cluster Autoscaler add nodes for exactly the pods whose reason is Unschedulable and that have no nominated
node. So a pod gets that reason only if a node can help it, and keeps a nomination only while it can use it.
"""

from __future__ import annotations

import enum
from typing import Final

UNSCHEDULABLE: Final = "Unschedulable"
_AHEAD_NOTE: Final = " No node is requested for it, because the pods that wait ahead of it would use up its quota."


class Wait(enum.Enum):
    """What a pending pod waits for. `upstream` is its reason in kube-scheduler, scheduler-plugins and Volcano."""

    ROOM = UNSCHEDULABLE, UNSCHEDULABLE
    """Room on a node, or a limit that grows with the cluster, such as a queue's share."""
    PEERS = UNSCHEDULABLE, "Schedulable"
    """Room for the rest of its Volcano gang. An autoscaler that does not see it gives its place to the others."""
    QUOTA = "QuotaExceeded", UNSCHEDULABLE
    """A limit that does not grow with the cluster, and that the pod or its gang exceeds."""
    QUOTA_TURN = "QuotaExceeded", UNSCHEDULABLE, _AHEAD_NOTE
    """Such a limit, which the pod or its gang exceeds together with the pods that ask for nodes before it."""
    QUEUE = "QueueUnavailable", UNSCHEDULABLE
    """A queue that is missing, unreadable, closed or not a leaf."""
    GROUP = "PodGroupIncomplete", UNSCHEDULABLE
    """Its PodGroup, or enough members without scheduling gates."""
    INVALID_GROUP = "InvalidPodGroup", UNSCHEDULABLE
    UNSUPPORTED = "UnsupportedField", UNSCHEDULABLE
    """A version of Berth that supports one of its fields."""
    SESSION_ERROR = "SchedulerError", UNSCHEDULABLE
    """The end of an error in a Volcano session."""

    def __init__(self, reason: str, upstream: str, note: str = "") -> None:
        self.reason, self.upstream, self.note = reason, upstream, note

    @property
    def asks_for_node(self) -> bool:
        """Whether autoscalers act on the reason."""
        return self.reason == UNSCHEDULABLE

    def condition(self, message: str, *, upstream: bool = False) -> tuple[str, str]:
        """Return the condition's reason and message. `message` may be that of the pod's previous state."""
        message = message.removesuffix(_AHEAD_NOTE)
        return (self.upstream, message) if upstream else (self.reason, message + self.note)


REJECTED: Final = frozenset(wait.reason for wait in Wait if wait is not Wait.SESSION_ERROR)
"""The reasons of a pod that was rejected, as opposed to one that is gated, yields or met an error."""
