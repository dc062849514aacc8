"""Selects the part of a simulation's input that existed before the change.

Objects that come from a cluster belong to it whichever input has them, so a dump may be split in any way. Only for
hand-written objects does the input matter: they belong to it if they are in the first input with nodes.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from scheduler.api.meta import Model
from scheduler.api.objects import Node, Pod, PriorityClass
from scheduler.api.owners import controller_of
from scheduler.api.resources import CustomObject, resource_of
from scheduler.simulate.admission.apply import is_stored
from scheduler.simulate.workloads import DEPLOYMENT, REPLICA_SET, Workload

if TYPE_CHECKING:
    from collections.abc import Container, Iterator, Sequence

    from scheduler.simulate.findings import Finding
    from scheduler.simulate.inputs.history import History

CLUSTER: Final = "the cluster"

Entry = tuple[str, str, Any]
"""The input, place and value of an object, a workload or a document of a described kind."""


class Baseline:
    """The rules for one set of inputs.

    `snapshots` and `directories` name the inputs of those types; an archive counts as a directory. `has_change` is
    whether flags make a change.
    """

    def __init__(
        self,
        entries: Sequence[Entry],
        history: History,
        *,
        snapshots: Container[str],
        directories: Container[str],
        has_change: bool,
    ) -> None:
        self._entries, self._history, self._directories = entries, history, directories
        base = self._base = next((source for source, _, item in entries if isinstance(item, Node)), None)
        sources = history.sources.union(source for source, _, _ in entries)
        self._is_alone = not has_change and sources == {base} and base != CLUSTER
        self._is_complete = base == CLUSTER or (base is not None and base in snapshots)
        """Whether the base has all of the cluster's workloads, so that those of other inputs must be new."""
        self._exported = history.with_pods() - _owners(entries)
        """The workloads whose status counts pods that no input has, as when they come from another cluster."""

    def entries(self) -> Iterator[Entry]:
        """Yield the entries that existed before the change. Of several with one name, the first counts."""
        return (entry for entry in self._entries if self._existed(entry[0], entry[2]))

    def findings(self) -> list[Finding]:
        """Return the failures on the unsimulated workloads that existed before the change."""
        if self._base is None or self._mixes_in_new(self._base):
            return []
        return self._history.failures_from(self._base)

    def _mixes_in_new(self, source: str) -> bool:
        """Return whether the new pods and workloads of an input are the change, even if it has the nodes."""
        return self._is_alone or source in self._directories

    def _existed(self, source: str, item: Any) -> bool:
        if source == CLUSTER:
            return True
        in_base = source == self._base and (self._is_complete or not self._is_alone)
        if isinstance(item, Pod):
            return is_stored(item) or (in_base and not self._mixes_in_new(source))
        if isinstance(item, Node | PriorityClass):  # the stored pods refer to them
            return True
        if not isinstance(item, Model):
            if item.stored:
                return self._is_dumped(source, item.key[-3:])
            return in_base and not self._mixes_in_new(source)
        metadata: Any = item.metadata  # type: ignore[attr-defined]  # every kind has it, but Model does not declare it
        if isinstance(item, CustomObject) and metadata.creation_timestamp:
            return self._is_dumped(source, (resource_of(type(item)).kind, metadata.namespace, metadata.name))
        return in_base or bool(metadata.creation_timestamp)

    def _is_dumped(self, source: str, key: tuple[str, str, str]) -> bool:
        """Return whether a stored workload or custom object comes from the simulated cluster."""
        return source == self._base if self._is_complete else key not in self._exported


def _owners(entries: Sequence[Entry]) -> set[tuple[str, str, str]]:
    """Return the kind, namespace and name of the direct and indirect controllers of the pods."""
    parents = {item.key: (item.owner, item.namespace, item.owner_name) for _, _, item in entries if _is_owned(item)}
    found: set[tuple[str, str, str]] = set()
    for _, _, pod in entries:
        if isinstance(pod, Pod) and (owner := controller_of(pod.metadata)) is not None:
            key: tuple[str, str, str] | None = (owner.kind, pod.metadata.namespace or "default", owner.name)
            if owner.kind == REPLICA_SET:  # the input may lack the ReplicaSet
                name = owner.name.rpartition("-")[0]
                found.update((kind, pod.metadata.namespace or "default", name) for kind in (DEPLOYMENT, "Rollout"))
            while key is not None and key not in found:
                found.add(key)
                key = parents.get(key)
    return found


def _is_owned(item: Any) -> bool:
    return isinstance(item, Workload) and bool(item.owner)
