"""What-if changes, applied to a cluster's objects before scheduling."""
