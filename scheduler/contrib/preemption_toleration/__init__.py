"""PreemptionToleration: preemption that PriorityClasses can be exempt from."""

from scheduler.contrib.preemption_toleration.plugin import PreemptionToleration, PreemptionTolerationArgs

__all__ = ["PreemptionToleration", "PreemptionTolerationArgs"]
