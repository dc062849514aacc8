"""The NodeName plugin."""

from scheduler.plugins.node_name.plugin import REASON, NodeName, make

__all__ = ["REASON", "NodeName", "make"]
