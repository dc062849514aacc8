"""Renders explanations for a terminal."""
