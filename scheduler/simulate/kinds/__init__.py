"""Workload kinds that are described as data, and their expansion into ordinary workloads."""
