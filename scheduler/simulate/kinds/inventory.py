"""Holds an input's WorkloadKinds, its objects of described kinds, and the objects that those refer to."""

from __future__ import annotations

from copy import copy
from typing import TYPE_CHECKING, Any

from scheduler.simulate.kinds.catalog import Catalog
from scheduler.simulate.kinds.description import read_description
from scheduler.simulate.kinds.documents import Document, DocumentKey
from scheduler.simulate.kinds.resolution import Resolution
from scheduler.simulate.workloads import is_workload

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping, Sequence

    from scheduler.api.objects import Pod
    from scheduler.simulate.kinds.expansion import Expansion
    from scheduler.simulate.kinds.schema import Description
    from scheduler.simulate.workloads import Workload, WorkloadKey


class Inventory:
    """The described part of an input. `resolution` is the result of the last `resolve`."""

    def __init__(self) -> None:
        self.catalog = Catalog()
        self.objects: dict[DocumentKey, Document] = {}
        self._descriptions: list[tuple[str, dict[str, Any], Description]] = []
        self._workloads: Mapping[WorkloadKey, Workload] = {}
        self._pods: Sequence[Pod] = ()
        self.resolution = self._new_resolution()

    @property
    def expansions(self) -> dict[WorkloadKey, Expansion]:
        """The expansion of each described object, by kind, namespace and name."""
        return self.resolution.expansions

    def describe(self, place: str, value: dict[str, Any]) -> None:
        """Add a WorkloadKind. Raises ManifestError."""
        self._descriptions.append((place, value, read_description(place, value)))
        self.catalog = Catalog(description for _, _, description in self._descriptions)

    def read(self, place: str, value: dict[str, Any]) -> Document | None:
        """Return the document if its kind is described or referred to, or else None. Raises ManifestError."""
        api_version, kind = value["apiVersion"], value["kind"]
        if "/" not in api_version or is_workload(api_version, kind):
            return None
        if self.is_described(value):
            return Document.read(place, value)
        for used in (used for each in self.catalog for use in each.uses.values() for used in use.kinds):
            if (used.api_version, used.kind) == (api_version, kind):
                return Document.read(place, value, namespaced=used.namespaced)
        return None

    def is_described(self, value: dict[str, Any]) -> bool:
        """Return whether an object's group and kind have a description."""
        return self.catalog.of(value["apiVersion"], value["kind"]) is not None

    def add(self, document: Document) -> None:
        """Add an object, or apply it over the one with the same key."""
        self.objects[document.key] = document.applied_over(self.objects.get(document.key))

    def documents(self) -> list[tuple[str, dict[str, Any]]]:
        """Return the place and value of each WorkloadKind and object."""
        descriptions = [(place, value) for place, value, _ in self._descriptions]
        return [*descriptions, *((each.place, each.value) for each in self.objects.values())]

    def used_objects(self) -> list[Document]:
        """Return the objects that described ones can refer to, such as runtimes."""
        return [each for each in self.objects.values() if not self.is_described(each.value)]

    def with_objects(self, documents: Iterable[Document]) -> Inventory:
        """Return a copy with these objects, which has yet to be resolved."""
        other = copy(self)
        other.objects = {each.key: each for each in documents}
        return other

    def resolve(
        self, workloads: Mapping[WorkloadKey, Workload] | None = None, pods: Sequence[Pod] | None = None
    ) -> Resolution:
        """Expand all objects, given the input's workloads and pods or else the last ones. Raises ManifestError."""
        self._workloads = self._workloads if workloads is None else dict(workloads)
        self._pods = self._pods if pods is None else pods
        self.resolution = self._new_resolution().run()
        return self.resolution

    def expand(self, value: dict[str, Any], place: str) -> Expansion:
        """Expand one more object as if it were new, without adding it. Raises ManifestError."""
        read = Document.read(place, {key: item for key, item in value.items() if key != "status"})
        used = {each.key: each for each in self.used_objects()}
        return Resolution(self.catalog, used, self._workloads, ()).resolve(Document(place, read.value, read.metadata))

    def _new_resolution(self) -> Resolution:
        return Resolution(self.catalog, self.objects, self._workloads, self._pods)
