"""The NodeAffinity plugin."""

from scheduler.plugins.node_affinity.plugin import (
    NAME,
    REASON_CONFLICT,
    REASON_ENFORCED,
    REASON_POD,
    CompiledAffinity,
    NodeAffinity,
    compiled_affinity,
    make,
    named_nodes,
    requires,
)

__all__ = [
    "NAME",
    "REASON_CONFLICT",
    "REASON_ENFORCED",
    "REASON_POD",
    "CompiledAffinity",
    "NodeAffinity",
    "compiled_affinity",
    "make",
    "named_nodes",
    "requires",
]
