"""Derives the selector of default constraints from a pod's Services and controller.

Source: pkg/scheduler/framework/plugins/helper/spread.go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.api.owners import controller_of
from scheduler.api.selectors import Selector, SelectorError, compile_label_selector, selector_from_set

if TYPE_CHECKING:
    from collections.abc import Hashable, Mapping

    from scheduler.cache.objects import ObjectStore
    from scheduler.cache.shapes import PodShape

_REPLICATION_CONTROLLER: Final = ("v1", "ReplicationController")
_SELECTING: Final = {("apps/v1", "ReplicaSet"), ("apps/v1", "StatefulSet")}


class ServiceIndex:
    """The selectors of Services by namespace and label keys, so that a lookup does not visit every Service."""

    def __init__(self) -> None:
        self._source: tuple[ObjectStore, int] | None = None
        self._namespaces: dict[str, dict[tuple[str, ...], set[tuple[str | None, ...]]]] = {}

    def selected_labels(self, objects: ObjectStore, namespace: str, labels: Mapping[str, str]) -> dict[str, str]:
        """Return the union of the selectors of the Services that match these labels."""
        if (source := (objects, objects.version("Service"))) != self._source:
            self._source, self._namespaces = source, {}
        selectors = self._namespaces.get(namespace)
        if selectors is None:
            selectors = {}
            for service in objects.in_namespace("Service", namespace):
                selectors.setdefault(tuple(service.spec.selector), set()).add(tuple(service.spec.selector.values()))
            if selectors:
                self._namespaces[namespace] = selectors
        return {
            key: labels[key]
            for keys, values in selectors.items()
            if tuple(map(labels.get, keys)) in values
            for key in keys
        }


def default_selector(shape: PodShape, objects: ObjectStore, services: ServiceIndex | None = None) -> Selector:
    """Return the combined selector of the pod's Services and controller; empty if it has neither.

    Only ReplicationControllers, ReplicaSets and StatefulSets count as controllers (DefaultSelector).
    """
    namespace, labels = shape.namespace, shape.labels
    wanted = (services or ServiceIndex()).selected_labels(objects, namespace, labels)
    owner = controller_of(shape.pod.metadata)
    kind = (owner.api_version, owner.kind) if owner is not None else None
    controller = None
    if owner is not None and (kind == _REPLICATION_CONTROLLER or kind in _SELECTING):
        controller = objects.get(owner.kind, namespace, owner.name)
    if controller is None:
        return selector_from_set(wanted)
    if kind == _REPLICATION_CONTROLLER:
        return selector_from_set(wanted | controller.spec.selector)
    try:
        selector = compile_label_selector(controller.spec.selector)
    except SelectorError:
        return selector_from_set(wanted)
    return selector_from_set(wanted).with_requirements(selector.requirements)


def selector_version(shape: PodShape, objects: ObjectStore) -> Hashable:
    """Return a value that changes whenever the default selector of a shape may."""
    owner = controller_of(shape.pod.metadata)
    return objects.version("Service"), objects.version(owner.kind) if owner is not None else 0
