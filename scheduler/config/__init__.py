"""Reads, defaults, validates and writes KubeSchedulerConfiguration v1, feature gates and command-line flags."""
