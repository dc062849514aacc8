"""Volcano's view of the nodes: free resources, predicates and scores, as vectors over node rows."""
