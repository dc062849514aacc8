"""Volcano-compatible scheduling of gangs and queues."""
