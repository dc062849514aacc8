"""Lets binds yield to the pending pods of other schedulers that could take the same room."""
