"""The web UI: a single HTML document that needs only the decisions API."""
