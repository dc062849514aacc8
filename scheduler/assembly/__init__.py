"""Builds a scheduler from its configuration."""
