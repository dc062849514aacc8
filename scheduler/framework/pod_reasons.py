"""The contract with node autoscalers: the reason in the PodScheduled condition for each state in which a pod waits.

Karpenter and Cluster Autoscaler add nodes for exactly the pods whose reason is Unschedulable and that have no nominated
node. So a pod gets that reason only if a node can help it, and keeps a nomination only while it can use it.
"""

from __future__ import annotations

import enum
from typing import Final

UNSCHEDULABLE: Final = "Unschedulable"
SCHEDULABLE: Final = "Schedulable"
"""Volcano's reason for `Wait.PEERS`. In all other states, it and scheduler-plugins write Unschedulable."""
_TURN_NOTE: Final = " (it asks for no node, because the pods that wait ahead of it would use up its quota)"


class Wait(enum.Enum):
    """The state in which a pending pod waits."""

    ROOM = enum.auto()
    """Room on a node, or a limit that grows with the cluster, such as a queue's share."""
    PEERS = enum.auto()
    """Room for the rest of its Volcano gang. An autoscaler that does not see it gives its place to the others."""
    QUOTA = enum.auto()
    """A limit that does not grow with the cluster, and that the pod or its gang exceeds."""
    QUOTA_TURN = enum.auto()
    """Such a limit, which the pod or its gang exceeds together with the pods that ask for nodes before it."""
    QUEUE = enum.auto()
    """A queue that is missing, unreadable, closed or not a leaf."""
    GROUP = enum.auto()
    """Its PodGroup, or enough members that can be scheduled."""
    INVALID_GROUP = enum.auto()
    UNSUPPORTED = enum.auto()
    """A version of Berth that supports what it asks for."""
    SESSION_ERROR = enum.auto()
    """The end of an error in a Volcano session."""

    @property
    def reason(self) -> str:
        """The reason in the pod's condition."""
        return _REASONS[self]

    @property
    def asks_for_node(self) -> bool:
        """Whether autoscalers act on the reason."""
        return self.reason == UNSCHEDULABLE

    def condition(self, message: str) -> tuple[str, str]:
        """Return the condition's reason and message. `message` may be that of the pod's previous state."""
        return self.reason, message.removesuffix(_TURN_NOTE) + (_TURN_NOTE if self is Wait.QUOTA_TURN else "")


_REASONS: Final = {
    Wait.ROOM: UNSCHEDULABLE,
    Wait.PEERS: UNSCHEDULABLE,
    Wait.QUOTA: "QuotaExceeded",
    Wait.QUOTA_TURN: "QuotaExceeded",
    Wait.QUEUE: "QueueUnavailable",
    Wait.GROUP: "PodGroupIncomplete",
    Wait.INVALID_GROUP: "InvalidPodGroup",
    Wait.UNSUPPORTED: "UnsupportedField",
    Wait.SESSION_ERROR: "SchedulerError",
}
REJECTED: Final = frozenset(wait.reason for wait in Wait if wait is not Wait.SESSION_ERROR)
"""The reasons of a pod that was rejected, as opposed to one that is gated, yields or met an error."""
