"""Runs single scheduling cases, for plugin tests and conformance checks."""
