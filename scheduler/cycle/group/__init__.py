"""Schedules groups of pods, all or nothing."""
