"""Saves the scheduling-related fields of a cluster to one portable file."""
