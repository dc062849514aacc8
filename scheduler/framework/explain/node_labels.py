"""Tells the node labels that controllers manage from those that a user may be advised to set."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from scheduler.api.objects import Node

POOLS: Final = (
    "cloud.google.com/gke-nodepool",
    "eks.amazonaws.com/nodegroup",
    "karpenter.sh/nodepool",
    "kubernetes.azure.com/agentpool",
    "agentpool",
    "nodepool",
    "node-pool",
    "pool",
)
"""The labels that cloud providers and autoscalers use to name a node's pool."""
_MANAGED_NAMES: Final = ("agentpool", "storageprofile", "storagetier")
_MANAGED_DOMAINS: Final = (
    "kubernetes.io",
    "k8s.io",
    "x-k8s.io",
    "karpenter.sh",
    "k8s.aws",
    "aws.com",
    "amazonaws.com",
    "eksctl.io",
    "google.com",
    "gke.io",
    "azure.com",
    "openshift.io",
    "gardener.cloud",
    "digitalocean.com",
    "oraclecloud.com",
    "nvidia.com",
    "amd.com",
    "intel.com",
)
"""The label prefixes of kubelets, cloud providers, autoscalers and hardware discovery, with their subdomains."""


def can_set(key: str, node: Node) -> bool:
    """Return whether setting a label on a node may be advised.

    Kubernetes requires controllers to prefix their keys, so an existing label is overwritten only if it has no prefix.
    """
    prefix = key.rpartition("/")[0]
    if key in node.metadata.labels and (prefix or key in POOLS):
        return False
    return key not in _MANAGED_NAMES and not any(f".{prefix}".endswith(f".{domain}") for domain in _MANAGED_DOMAINS)
