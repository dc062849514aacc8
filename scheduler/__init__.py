"""Berth, a Kubernetes scheduler in Python."""

import sys

from scheduler import startup

if startup.is_berth_run():  # before any slow import
    startup.exit_on_sigterm()

from scheduler.compat.finder import MoveFinder

sys.meta_path.insert(0, MoveFinder())
