"""Compares the outcome of a change on a real control plane with the one that `berth simulate` predicts."""
