"""NodeResourcesFit and NodeResourcesBalancedAllocation: filter and score nodes by resource requests."""
