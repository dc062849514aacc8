"""Resolves a pod's priority class."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.decode import decode_as
from scheduler.api.kinds import manifest_of
from scheduler.simulate.admission.errors import AdmissionError, ForbiddenError
from scheduler.version import BASE_RELEASE, Release

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.api.meta import Model
    from scheduler.api.objects import Pod, PriorityClass
    from scheduler.api.resources import CustomObject

_SYSTEM_PRIORITIES: Final = {"system-cluster-critical": 2_000_000_000, "system-node-critical": 2_000_001_000}


class Priorities:
    """Resolves PriorityClasses (plugin/pkg/admission/priority/admission.go). Callers skip pods that set a priority."""

    def __init__(self, classes: Iterable[PriorityClass]) -> None:
        self._classes = {item.metadata.name: item for item in classes}
        defaults = (item for item in self._classes.values() if item.global_default)
        self._default = min(defaults, key=lambda item: item.value, default=None)

    def resolved(self, pod: Pod) -> Pod:
        """Return the pod with its class's priority and preemption policy.

        Raises AdmissionError for an unknown class.
        """
        found = self._class_of(pod, pod.spec.priority_class_name)
        if found is None:
            return pod
        name, priority, policy = found
        spec = replace(
            pod.spec,
            priority=priority,
            priority_class_name=name,
            preemption_policy=pod.spec.preemption_policy or policy,
        )
        return replace(pod, spec=spec)

    def for_copy(self, pod: Pod) -> Pod:
        """Return a copy of an admitted pod with the priority that it would get now. Raises ForbiddenError.

        It keeps its priority if there are no classes at all, since the input may just omit them.
        """
        name, priority = pod.spec.priority_class_name, pod.spec.priority
        if priority is None or not self._classes or (priority and not name):
            return pod
        if name and name not in self._classes and name not in _SYSTEM_PRIORITIES:
            raise ForbiddenError("Priority", f"no PriorityClass with name {name} was found")
        found = self._class_of(pod, name)
        if found is None or found[:2] == (name, priority):
            return pod
        return self.resolved(replace(pod, spec=replace(pod.spec, preemption_policy=None)))

    def resolved_group(self, group: CustomObject, release: Release = BASE_RELEASE) -> Model:
        """Return the PodGroup with its class's priority and, from 1.38, preemption policy, unless it sets a priority.

        Raises AdmissionError for an unknown class, and from 1.38 for a policy that is not the class's.
        """
        manifest = manifest_of(group)
        spec = manifest.get("spec")
        if not isinstance(spec, dict) or spec.get("priority") is not None:
            return group
        found = self._class_of(group, str(spec.get("priorityClassName") or ""))
        resolved: dict[str, object] = {} if found is None else {"priority": found[1]}
        if release >= (1, 38):
            policy = resolved["preemptionPolicy"] = (found[2] if found else None) or "PreemptLowerPriority"
            if (own := spec.get("preemptionPolicy")) not in (None, policy):
                detail = f"{own} differs from {policy}, which its priority class gives; set the policy in the class"
                raise AdmissionError(group, "spec.preemptionPolicy", detail)
        return decode_as(type(group), {**manifest, "spec": spec | resolved}) if resolved else group

    def _class_of(self, item: Pod | CustomObject, name: str) -> tuple[str, int, str | None] | None:
        """Return the name, value and preemption policy of the named or the default class, if there is one."""
        found = self._classes.get(name) if name else self._default
        if found is not None:
            return found.metadata.name, found.value, found.preemption_policy
        if not name:
            return None
        if name in _SYSTEM_PRIORITIES:
            return name, _SYSTEM_PRIORITIES[name], None
        detail = f"no PriorityClass with name {name} was found; add it to the input, or set spec.priority"
        raise AdmissionError(item, "spec.priorityClassName", detail)
