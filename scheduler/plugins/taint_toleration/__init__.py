"""The TaintToleration plugin."""

from scheduler.plugins.taint_toleration.plugin import NAME, REASON, TaintToleration, Tolerance, make

__all__ = ["NAME", "REASON", "TaintToleration", "Tolerance", "make"]
