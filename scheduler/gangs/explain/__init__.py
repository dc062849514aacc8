"""Explains gangs: the search for changes that all three kinds share, and the two kinds that use the queue."""
