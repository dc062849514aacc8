"""The annotations with which Karpenter, Cluster Autoscaler and descheduler are told what they may evict."""

from __future__ import annotations

from typing import Final

DO_NOT_DISRUPT: Final = "karpenter.sh/do-not-disrupt"
"""On a pod or a node. On a pod, the value may be a duration."""
DO_NOT_EVICT: Final = "karpenter.sh/do-not-evict"
"""On a pod, in older versions of Karpenter."""
DO_NOT_CONSOLIDATE: Final = "karpenter.sh/do-not-consolidate"
"""On a node, in older versions of Karpenter."""
SAFE_TO_EVICT: Final = "cluster-autoscaler.kubernetes.io/safe-to-evict"
SAFE_LOCAL_VOLUMES: Final = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"
"""The names of the pod's volumes whose data may be lost, separated by commas."""
SCALE_DOWN_DISABLED: Final = "cluster-autoscaler.kubernetes.io/scale-down-disabled"
PREFER_NO_EVICTION: Final = "descheduler.alpha.kubernetes.io/prefer-no-eviction"
"""On a pod. Its value does not matter."""
EVICT: Final = "descheduler.alpha.kubernetes.io/evict"
"""On a pod, which may then be evicted. Its value does not matter."""

EVICTION_ANNOTATIONS: Final = frozenset(
    {DO_NOT_DISRUPT, DO_NOT_EVICT, DO_NOT_CONSOLIDATE, PREFER_NO_EVICTION, EVICT}
    | {SAFE_TO_EVICT, SAFE_LOCAL_VOLUMES, SCALE_DOWN_DISABLED}
)
