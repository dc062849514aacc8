"""Caches plugin results by pod shape and node row."""
