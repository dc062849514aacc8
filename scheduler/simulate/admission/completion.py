"""Completes hand-written pods with the fields that every stored pod has. Stored pods are unchanged."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from scheduler.api.meta import ObjectMeta
from scheduler.api.objects import Namespace, Pod, PriorityClass
from scheduler.simulate.admission.label_keys import merge_label_keys
from scheduler.simulate.admission.pod_resources import default_pod_resources
from scheduler.simulate.admission.priority import Priorities
from scheduler.simulate.admission.steps import is_enabled
from scheduler.simulate.admission.validation import reject_negative_requests
from scheduler.version import BASE_RELEASE, Release

if TYPE_CHECKING:
    from collections.abc import Iterable


def admitted(objects: Iterable[Any], release: Release = BASE_RELEASE) -> list[Any]:
    """Return the objects with completed pods, after any namespaces that are missing. Raises AdmissionError."""
    items = list(objects)
    priorities = Priorities(item for item in items if isinstance(item, PriorityClass))
    present = {item.metadata.name for item in items if isinstance(item, Namespace)}
    used = {item.metadata.namespace or "default" for item in items if isinstance(item, Pod)}
    completed = (
        _complete(item, priorities) if isinstance(item, Pod) else _complete_other(item, priorities, release)
        for item in items
    )
    return [*map(new_namespace, sorted(used - present)), *completed]


def new_namespace(name: str) -> Namespace:
    """Return a namespace with the label that the API server adds."""
    return Namespace(metadata=ObjectMeta(name=name, labels={"kubernetes.io/metadata.name": name}))


def _complete_other(item: Any, priorities: Priorities, release: Release) -> Any:
    is_pod_group = type(item).__name__ == "podgroups.v1beta1.scheduling.k8s.io"
    return priorities.resolved_group(item, release) if is_pod_group and is_enabled("Priority") else item


def _complete(pod: Pod, priorities: Priorities) -> Pod:
    if is_enabled("Validation"):
        reject_negative_requests(pod)
    if pod.spec.priority is None and is_enabled("Priority"):
        pod = priorities.resolved(pod)
    if pod.spec.resources is not None and pod.spec.resources.limits and is_enabled("PodLevelResources"):
        pod = replace(pod, spec=default_pod_resources(pod.spec))
    return merge_label_keys(pod) if is_enabled("MatchLabelKeys") else pod
