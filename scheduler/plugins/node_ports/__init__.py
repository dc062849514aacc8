"""The NodePorts plugin."""

from scheduler.plugins.node_ports.plugin import NAME, REASON, NodePorts, conflict, make, ports_in_trial

__all__ = ["NAME", "REASON", "NodePorts", "conflict", "make", "ports_in_trial"]
