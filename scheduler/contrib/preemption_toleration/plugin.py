"""The PreemptionToleration plugin (scheduler-plugins, pkg/preemptiontoleration/preemption_toleration.go)."""

from __future__ import annotations

import time
from typing import Final

from scheduler import sdk
from scheduler.contrib.preemption_toleration.policy import policy_of
from scheduler.sdk.preemption import PreemptionArgs, PreemptionPlugin

(PRIORITY_CLASSES,) = sdk.built_in("PriorityClass")

_NAMED_CLASSES: Final = 3


class PreemptionTolerationArgs(PreemptionArgs, frozen=True, kw_only=True):
    """The same arguments as DefaultPreemption's."""


class PreemptionToleration(PreemptionPlugin):
    """Evicts pods of lower priority, except those whose PriorityClass tolerates the preemptor."""

    name = "PreemptionToleration"
    watches = (PRIORITY_CLASSES, *PreemptionPlugin.watches)

    def __init__(self, args: PreemptionTolerationArgs, handle: sdk.Handle) -> None:
        super().__init__(args, handle)
        self._classes = handle.watched(PRIORITY_CLASSES)

    def why_not_eligible(self, cycle: sdk.Cycle) -> str:
        """Evict nothing while the policies are unknown, and say how to fix that."""
        del cycle
        return self._classes.error

    def spares(self, cycle: sdk.Cycle, pod: sdk.PodInfo) -> bool:
        """Apply the policy of the pod's PriorityClass. Raises PluginError if the class was deleted."""
        if not pod.priority_class_name:
            return False
        priority_class = self._classes.get("", pod.priority_class_name)
        if priority_class is None:
            raise sdk.PluginError(f'priorityclass.scheduling.k8s.io "{pod.priority_class_name}" not found')
        policy = policy_of(priority_class.metadata, priority_class.value)
        return policy is not None and policy.exempts(pod, cycle.pod.priority, time.time())

    def describe_victims(self, cycle: sdk.Cycle) -> str:
        """Name the policies that apply to this preemptor."""
        applying = []
        for one in self._classes.all():
            policy = policy_of(one.metadata, one.value)
            if policy is not None and one.value < cycle.pod.priority < policy.minimum_priority:
                duration = "forever" if policy.seconds < 0 else f"for {policy.seconds}s"
                applying.append(f"{one.metadata.name} tolerates priorities below {policy.minimum_priority} {duration}")
        lower = super().describe_victims(cycle)
        if not applying:
            return lower
        return f"{lower} that is not exempt (PriorityClass {', '.join(sorted(applying)[:_NAMED_CLASSES])})"
