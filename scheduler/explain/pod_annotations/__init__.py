"""Formats decisions as kube-scheduler-simulator pod annotations."""
