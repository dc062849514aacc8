"""Expands described objects one at a time, apart from the pods and other objects of their input."""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING, Any

from scheduler.api.decode import decode_as
from scheduler.assembly.errors import ManifestError
from scheduler.simulate.kinds.expressions import ExpressionError, evaluate
from scheduler.simulate.kinds.resolution import Resolution
from scheduler.simulate.revision import revision_of
from scheduler.simulate.snapshot.selection import as_json
from scheduler.simulate.workloads import Workload

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator

    from scheduler.simulate.kinds.catalog import Catalog
    from scheduler.simulate.kinds.documents import Document
    from scheduler.simulate.kinds.expansion import Expansion
    from scheduler.simulate.workloads import WorkloadKey


class Trial:
    """Holds only what `documents` refer to: runtimes, and `used_workloads` such as a Rollout's Deployment."""

    def __init__(self, catalog: Catalog, documents: Iterable[Document], workloads: Iterable[Workload]) -> None:
        self._catalog = catalog
        documents = list(documents)
        self._used = {each.key: each for each in documents if not catalog.of(each.value["apiVersion"], each.key[1])}
        wanted = {key for each in documents for key in self._references(each)}
        self.used_workloads = {each.key: each for each in workloads if each.key in wanted}

    def _references(self, document: Document) -> Iterator[WorkloadKey]:
        description = self._catalog.of(document.value["apiVersion"], document.key[1])
        for use in description.uses.values() if description else ():
            with suppress(ExpressionError):
                name = str(evaluate(use.name, document.value))
                yield from ((each.kind, document.metadata.namespace, name) for each in use.kinds)

    def after_loading(
        self, catalog: Catalog, documents: Iterable[Document], convert: Callable[[Workload], dict[str, Any]]
    ) -> Trial:
        """Return the trial for the documents of a snapshot, in which `convert` wrote the workloads."""
        workloads = (decode_as(Workload, as_json(convert(each))) for each in self.used_workloads.values())
        return Trial(catalog, documents, workloads)

    def expand(self, document: Document) -> Expansion | None:
        """Return an object's expansion, or None if it is invalid."""
        return self._resolve(document)[0]

    def revisions(self, document: Document) -> set[str]:
        """Return the hashes of the pod templates of an object and its children."""
        expansions = self._resolve(document)[1].expansions.values()
        return {revision_of(template) for each in expansions for template in each.templates.values()}

    def _resolve(self, document: Document) -> tuple[Expansion | None, Resolution]:
        resolution = Resolution(self._catalog, self._used, self.used_workloads, ())
        try:
            return resolution.resolve(document), resolution
        except ManifestError:
            return None, resolution
