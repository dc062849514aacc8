"""LeastStranded: prefers the node where a pod strands the least capacity that the cluster's pods could use."""

from scheduler.contrib.least_stranded.plugin import LeastStranded

__all__ = ["LeastStranded"]
