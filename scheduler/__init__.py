"""Berth, a Kubernetes scheduler in Python."""

import sys

from scheduler.compat.finder import MoveFinder

sys.meta_path.insert(0, MoveFinder())
