"""Compiled loops over node rows, each with an equivalent fallback in NumPy or plain Python.

A NumPy call costs about the same for one row as for a hundred. A decision would need about fifty such calls, whose code
has left the CPU caches by the time the next pod arrives.
"""
