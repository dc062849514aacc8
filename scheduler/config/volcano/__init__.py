"""Volcano's scheduler.conf: its types, the names that it may use, and its reader."""
