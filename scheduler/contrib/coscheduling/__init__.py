"""Coscheduling: binds the pods of a scheduling.x-k8s.io PodGroup together or not at all."""

from scheduler.contrib.coscheduling.args import CoschedulingArgs
from scheduler.contrib.coscheduling.plugin import Coscheduling

__all__ = ["Coscheduling", "CoschedulingArgs"]
