"""Simulation with a Volcano profile: its inputs, a model of its controllers, and the report."""
