"""The public API for plugins that schedule pods in groups. See docs/plugins.md."""

from scheduler.cycle.group_scheduler import PermitGangs, Quorum
from scheduler.framework.pod_index import GroupMember, PodIndex
from scheduler.framework.timers import set_timer
from scheduler.framework.waiting import join_gang, keep_node

__all__ = [
    "GroupMember",
    "PermitGangs",
    "PodIndex",
    "Quorum",
    "join_gang",
    "keep_node",
    "set_timer",
]
