"""The API server client (connections, watches, writes and leases) and an in-memory replacement for it."""
