"""Helpers for plugins that evaluate all nodes at once."""
