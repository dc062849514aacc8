"""NodeVolumeLimits: enforce each node's volume limit per CSI driver."""
