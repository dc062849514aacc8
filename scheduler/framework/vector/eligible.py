"""The nodes that a pod may use whatever runs on them: by node selector, required node affinity and taints."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from scheduler.api.nodeaffinity import required_node_affinity, required_node_selector
from scheduler.api.tolerations import find_untolerated
from scheduler.framework.vector.by_value import ByValue
from scheduler.framework.vector.node_match import Mask, RequiredMatch

if TYPE_CHECKING:
    from scheduler.api.objects import Pod
    from scheduler.cache.nodes import NodeView


class EligibleNodes:
    """A pod's rules for nodes. Results change with `Change.LABELS` and `Change.TAINTS`."""

    def __init__(self, pod: Pod) -> None:
        spec, tolerations = pod.spec, pod.spec.tolerations
        self._required = RequiredMatch(required_node_affinity(spec.node_selector, spec.affinity))
        self._tolerated = ByValue(lambda taints: find_untolerated(taints, tolerations) is None)

    @staticmethod
    def key(pod: Pod) -> bytes:
        """Return a key that is equal for pods with the same rules."""
        spec = pod.spec
        rules = spec.node_selector, required_node_selector(spec.affinity), spec.tolerations
        return msgspec.json.encode(rules, order="sorted")

    def mask(self, nodes: NodeView) -> Mask:
        """Return a mask of the eligible rows. Cordoned nodes are never eligible."""
        tolerated: Mask = self._tolerated.gather(nodes.table.taints, nodes.rows)
        return self._required.mask(nodes) & tolerated & ~nodes.unschedulable
