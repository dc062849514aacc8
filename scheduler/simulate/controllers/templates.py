"""Copies pods, and compares them with templates."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.objects import (
    Affinity,
    Container,
    Pod,
    PodStatus,
)
from scheduler.api.pinning import pin_of
from scheduler.api.quantity import milli_value
from scheduler.api.times import parse_time
from scheduler.api.topology_labels import REGION_LABEL, ZONE_LABEL

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

_BINDING_LABELS: Final = (ZONE_LABEL, REGION_LABEL)


def with_labels(pod: Pod, labels: Mapping[str, str]) -> Pod:
    """Return the pod with these labels added."""
    return replace(pod, metadata=replace(pod.metadata, labels={**pod.metadata.labels, **labels}))


def pending_again(pod: Pod) -> Pod:
    """Return the pod as its controller would recreate it: unassigned and without history."""
    metadata = replace(pod.metadata, deletion_timestamp=None, creation_timestamp=None)
    spec = replace(pod.spec, node_name="")
    return replace(pod, metadata=metadata, spec=spec, status=PodStatus(phase="Pending"))


def renamed(pod: Pod, name: str, uid: str) -> Pod:
    """Return a pending copy of a pod with another identity."""
    return pending_again(replace(pod, metadata=replace(pod.metadata, name=name, uid=uid, resource_version="")))


def as_submitted(pod: Pod, template: Pod) -> Pod:
    """Undo what binding, ungating and `matchLabelKeys` did to a pod. What webhooks added stays."""
    wanted = template.spec
    labels = {key: value for key, value in pod.metadata.labels.items() if key not in _BINDING_LABELS}
    spec = replace(
        pod.spec,
        node_name=wanted.node_name,
        scheduling_gates=wanted.scheduling_gates,
        affinity=wanted.affinity or pod.spec.affinity,
        topology_spread_constraints=wanted.topology_spread_constraints or pod.spec.topology_spread_constraints,
    )
    return replace(pod, metadata=replace(pod.metadata, labels=template.metadata.labels | labels), spec=spec)


def newest(pods: Iterable[Pod]) -> Pod | None:
    """Return the most recently created pod, or None."""
    return max(
        pods, key=lambda pod: parse_time(created) if (created := pod.metadata.creation_timestamp) else 0.0, default=None
    )


def matches_template(pod: Pod, template: Pod) -> bool:
    """Return whether the pod has the template's containers and placement rules. Admission may have added more."""
    spec, wanted = pod.spec, template.spec
    containers = {each.name: each for each in (*spec.init_containers, *spec.containers)}
    return (
        all(
            _matches_container(containers.get(each.name), each)
            for each in (*wanted.init_containers, *wanted.containers)
        )
        and wanted.node_selector.items() <= spec.node_selector.items()
        and {each.key for each in wanted.tolerations} <= {each.key for each in spec.tolerations}
        and {each.name for each in wanted.volumes} <= {each.name for each in spec.volumes}
        and set(wanted.resource_claims) <= set(spec.resource_claims)
        and wanted.priority_class_name in ("", spec.priority_class_name)
        and wanted.scheduler_name in ("default-scheduler", spec.scheduler_name)
        and wanted.runtime_class_name in (None, spec.runtime_class_name)
        and _topology_rules(template) <= _topology_rules(pod)
        and _matches_node_affinity(spec.affinity or Affinity(), wanted.affinity or Affinity())
    )


def _matches_container(container: Container | None, wanted: Container) -> bool:
    if container is None or container.image != wanted.image:
        return False
    requests = container.resources.requests
    return all(
        requests.get(name) == amount or milli_value(requests.get(name, "0")) == milli_value(amount)
        for name, amount in wanted.resources.requests.items()
    ) and {port.host_port for port in wanted.ports} <= {0, *(port.host_port for port in container.ports)}


def _matches_node_affinity(affinity: Affinity, wanted: Affinity) -> bool:
    return wanted.node_affinity in (None, affinity.node_affinity) or bool(pin_of(affinity))


def _topology_rules(pod: Pod) -> set[tuple[object, ...]]:
    rules: set[tuple[object, ...]] = {
        (each.topology_key, each.max_skew, each.when_unsatisfiable) for each in pod.spec.topology_spread_constraints
    }
    affinity = pod.spec.affinity or Affinity()
    for anti, terms in enumerate((affinity.pod_affinity, affinity.pod_anti_affinity)):
        if terms is not None:
            rules.update(
                (term.topology_key, anti) for term in terms.required_during_scheduling_ignored_during_execution
            )
    return rules
