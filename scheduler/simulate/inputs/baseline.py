"""Selects the part of a simulation's input that existed before the change."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final, Protocol

from scheduler.api.meta import Model
from scheduler.api.objects import Node, Pod, PriorityClass
from scheduler.api.resources import CustomObject
from scheduler.simulate.admission.apply import is_stored

if TYPE_CHECKING:
    from collections.abc import Container, Iterator, Sequence

CLUSTER: Final = "the cluster"

Entry = tuple[str, str, Any]
"""The input, place and value of an object or workload."""


class Sources(Protocol):
    """The names of the inputs that are snapshots, and of those that are directories."""

    @property
    def snapshots(self) -> Container[str]:
        """The inputs that are snapshots."""

    @property
    def directories(self) -> Container[str]:
        """The inputs that are directories."""


def entries_before(sources: Sources, entries: Sequence[Entry], *, has_change: bool) -> Iterator[Entry]:
    """Yield the entries that existed before the change. `has_change` is whether flags make a change.

    The baseline is the first input with nodes, plus the other inputs' objects that come from a cluster, except
    workloads. If the only input is one file, its new objects are the change. So are a directory's new pods and
    workloads.
    """
    base = next((source for source, _, item in entries if isinstance(item, Node)), None)
    is_alone = not has_change and all(source == base != CLUSTER for source, _, _ in entries)
    is_whole = not is_alone or base in sources.snapshots
    for source, place, item in entries:
        in_base = source == CLUSTER or (source == base and is_whole)
        if (is_alone or source in sources.directories) and _is_new_pod_or_workload(item):
            continue
        if in_base or (isinstance(item, Model) and _existed(item)):
            yield source, place, item


def _is_new_pod_or_workload(item: Any) -> bool:
    """Return whether the item is a pod or workload that no API server has stored."""
    if isinstance(item, Model):
        return isinstance(item, Pod) and not is_stored(item)
    return not item.stored


def _existed(item: Any) -> bool:
    """Return whether an object is evidently part of the cluster already."""
    if isinstance(item, Pod):
        return bool(item.spec.node_name or item.status.phase)
    if isinstance(item, Node | PriorityClass):  # the stored pods refer to them
        return True
    return bool(item.metadata.creation_timestamp) and not isinstance(item, CustomObject)
