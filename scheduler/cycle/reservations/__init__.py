"""Reserves nodes with a taint, so that other schedulers leave the room that Berth owes to its own pods."""
