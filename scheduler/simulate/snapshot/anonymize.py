"""Anonymizes objects in two passes: the first collects all names, and the second writes their pseudonyms."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, TypeAlias

from msgspec.structs import replace

from scheduler.simulate.findings import Finding
from scheduler.simulate.snapshot.derived_names import link_derived_names
from scheduler.simulate.snapshot.pseudonyms import Collected
from scheduler.simulate.snapshot.renames import Renames
from scheduler.simulate.snapshot.trimming import Trimmer
from scheduler.simulate.workloads import Workload
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from scheduler.api.meta import Model
    from scheduler.simulate.progress import Progress
    from scheduler.simulate.snapshot.pseudonyms import Names, Pseudonyms

_Convert: TypeAlias = "Callable[[Model | Workload], dict[str, Any]]"


def anonymizer(items: Sequence[Model | Workload], progress: Progress) -> tuple[Pseudonyms, _Convert]:
    """Return the pseudonyms for `items`, and a function that converts one of them to an anonymous JSON value."""
    names = collect_names(items, progress).pseudonyms()
    return names, struct_converter(names)


def collect_names(items: Sequence[Model | Workload], progress: Progress) -> Collected:
    """Return the names in `items`."""
    collected = Collected()
    collect = struct_converter(collected)
    for done, item in enumerate(items, 1):
        collect(item)
        if done % 500 == 0:
            progress("collecting names", done, len(items))
    link_derived_names(collected)
    return collected


def anonymous_finding(finding: Finding) -> Finding:
    """Return a finding without its text, which names files and objects."""
    message = "had a finding whose text --anonymize removed"
    return Finding(finding.kind, "the snapshot's source", message, finding.pods, finding.hides_pods)


def struct_converter(names: Names) -> Callable[..., dict[str, Any]]:
    """Return a function that converts an object to an anonymous JSON value. A part of one needs its kind too."""
    renames = Renames(names)
    trimmer = Trimmer(renames.table(), fallback=renames.fallback)

    def convert(item: Any, kind: str = "") -> dict[str, Any]:
        # An omitted namespace means "default", and needs the same pseudonym.
        if not (kind or isinstance(item, Workload)) and (namespace := key_of(item)[0]) != item.metadata.namespace:
            item = replace(item, metadata=replace(item.metadata, namespace=namespace))
        renames.begin(item)
        renames.kind = kind or renames.kind
        return trimmer.value(item)

    return convert
