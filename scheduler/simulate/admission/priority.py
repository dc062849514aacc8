"""Resolves a pod's priority class."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.simulate.admission.errors import AdmissionError

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.api.objects import Pod, PriorityClass

_SYSTEM_PRIORITIES: Final = {"system-cluster-critical": 2_000_000_000, "system-node-critical": 2_000_001_000}


class Priorities:
    """Priorities by class (plugin/pkg/admission/priority/admission.go). A Pod that names a priority itself keeps it."""

    def __init__(self, classes: Iterable[PriorityClass]) -> None:
        self._classes = {item.metadata.name: item for item in classes}
        defaults = (item for item in self._classes.values() if item.global_default)
        self._default = min(defaults, key=lambda item: item.value, default=None)

    def resolved(self, pod: Pod) -> Pod:
        """The Pod with the priority and preemption policy of its class. Raises AdmissionError if there is none."""
        name = pod.spec.priority_class_name
        found = self._classes.get(name) if name else self._default
        if found is not None:
            name, priority, policy = found.metadata.name, found.value, found.preemption_policy
        elif not name:
            return pod
        elif name in _SYSTEM_PRIORITIES:
            priority, policy = _SYSTEM_PRIORITIES[name], None
        else:
            detail = f"no PriorityClass with name {name} was found; add it to the input, or set spec.priority"
            raise AdmissionError(pod, "spec.priorityClassName", detail)
        spec = replace(
            pod.spec,
            priority=priority,
            priority_class_name=name,
            preemption_policy=pod.spec.preemption_policy or policy,
        )
        return replace(pod, spec=spec)
