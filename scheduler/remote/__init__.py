"""Finds the running scheduler and calls its decisions API."""
