"""Explains pod groups and queues, and verifies suggestions with dry-run sessions."""
