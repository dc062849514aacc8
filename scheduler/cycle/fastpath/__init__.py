"""Decides from a cached plan when a pod has the same shape as an earlier one."""
