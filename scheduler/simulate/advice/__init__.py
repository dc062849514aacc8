"""Verifies suggestions by running the simulation again on a changed input."""
