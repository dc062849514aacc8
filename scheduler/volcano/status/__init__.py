"""Writes the results of sessions to PodGroups, Queues and pods."""
