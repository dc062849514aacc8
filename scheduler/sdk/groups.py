"""The public API for plugins that schedule pods in groups. See docs/plugin-groups.md."""

from scheduler.api.amount import Quantity, QuantityError
from scheduler.api.meta import Int32, Int64, ResourceList
from scheduler.api.quantity import parse as parse_quantity
from scheduler.api.times import parse_time
from scheduler.framework.pod_index import GroupMember, PodIndex
from scheduler.framework.timers import set_timer
from scheduler.framework.waiting import keep_node

__all__ = [
    "GroupMember",
    "Int32",
    "Int64",
    "PodIndex",
    "Quantity",
    "QuantityError",
    "ResourceList",
    "keep_node",
    "parse_quantity",
    "parse_time",
    "set_timer",
]
