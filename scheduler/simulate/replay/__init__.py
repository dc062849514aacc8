"""Runs a workload with arrivals and durations in a simulation, and measures the result."""
