"""The NodeUnschedulable plugin."""

from scheduler.framework.explain.node_health import CORDON
from scheduler.plugins.node_unschedulable.plugin import REASON, NodeUnschedulable, make, tolerates_cordon

__all__ = ["CORDON", "REASON", "NodeUnschedulable", "make", "tolerates_cordon"]
