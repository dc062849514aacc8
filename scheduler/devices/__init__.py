"""Dynamic resource allocation: device pools, selectors and the allocator (k8s.io/dynamic-resource-allocation)."""
