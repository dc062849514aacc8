"""Read-only plans that undo fragmentation by moving pods."""
