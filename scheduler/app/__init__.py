"""The scheduler process: startup, leader election, serving and shutdown."""
