"""Lets a synchronous scheduling attempt wait or yield without blocking the event loop."""
