"""NodeResourceTopologyMatch of kubernetes-sigs/scheduler-plugins (pkg/noderesourcetopology). See docs/numa.md."""

from scheduler.contrib.node_resource_topology.args import NodeResourceTopologyMatchArgs
from scheduler.contrib.node_resource_topology.plugin import NodeResourceTopologyMatch

__all__ = ["NodeResourceTopologyMatch", "NodeResourceTopologyMatchArgs"]
