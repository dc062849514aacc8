"""Runs the scheduler on an in-process cluster, and compares the results."""
