"""Reads simulation inputs from files or a live cluster."""
