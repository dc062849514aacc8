"""Selects what a snapshot saves of the objects of described kinds.

An object is saved with the fields that its description reads, and is expanded again when the snapshot is loaded. That
is tried here. An object that would expand differently is saved as its expansion instead, which cannot be scaled.
"""

from __future__ import annotations

from collections import Counter
from contextlib import suppress
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Final

from msgspec.structs import replace

from scheduler.assembly.errors import ManifestError
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.kinds.catalog import Catalog, built_in
from scheduler.simulate.kinds.description import is_description
from scheduler.simulate.kinds.documents import Document
from scheduler.simulate.kinds.fields import field_sinks
from scheduler.simulate.snapshot import described_names
from scheduler.simulate.snapshot.anonymize import struct_converter
from scheduler.simulate.snapshot.pseudonyms import OBJECT
from scheduler.simulate.snapshot.saved_documents import STATE, entries_of, restored
from scheduler.simulate.snapshot.selection import FieldTree, Selector, as_json
from scheduler.simulate.snapshot.trial import Trial
from scheduler.simulate.snapshot.trimming import Trimmer

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping

    from scheduler.api.meta import Model
    from scheduler.simulate.kinds.documents import DocumentKey
    from scheduler.simulate.kinds.expansion import Expansion
    from scheduler.simulate.kinds.inventory import Inventory
    from scheduler.simulate.snapshot.pseudonyms import Collected, Names, Pseudonyms
    from scheduler.simulate.workloads import Workload, WorkloadKey

_ROUNDS: Final = 4
"""Adopting a derived name can change the names that others are derived from."""
FROZEN: Final = "saved as expanded roles only, so --scale cannot change them"


@dataclass(frozen=True)
class DescribedInput:
    """The described part of an input.

    `generated` returns the objects that an expansion has added to the input, and `findings` the findings that loading
    an object would repeat. `object_types` is as for `Selector`.
    """

    inventory: Inventory
    generated: Callable[[Expansion], list[Model]]
    findings: Callable[[Document, Expansion], Iterable[Finding]]
    object_types: Mapping[tuple[str, str], type] = field(default_factory=dict)


@dataclass
class DescribedPart:
    """The part of a snapshot that holds described kinds.

    - `manifests`: the descriptions and objects.
    - `expansions`: the workloads and objects of those that cannot be saved, and `notes` on that.
    - `superseded`: the input's workloads whose pods belong to those workloads.
    - `repeated`: the findings that loading `manifests` gives again.
    """

    manifests: list[dict[str, Any]] = field(default_factory=list)
    expansions: list[Model | Workload] = field(default_factory=list)
    notes: list[Finding] = field(default_factory=list)
    superseded: set[WorkloadKey] = field(default_factory=set)
    repeated: set[Finding] = field(default_factory=set)

    def counts(self) -> Counter[str]:
        """Return the number of objects of each kind."""
        return Counter(f"{each['kind'].lower()}s" for each in self.manifests if not restored(each)[1])

    def anonymous_notes(self) -> list[Finding]:
        """Return `notes` without the names of objects."""
        count = len(self.notes)
        return [Finding(FindingKind.NOTE, f"{count:,} of the custom workloads", FROZEN)] if count else []

    def joined_with(self, whole: list[dict[str, Any]]) -> list[dict[str, Any]]:
        """Return `manifests` and the objects of plugin-declared kinds. One that is in both keeps its whole fields."""
        others = {_identity(each): each for each in whole}
        last = {_identity(each): index for index, each in enumerate(self.manifests)}
        joined = list(self.manifests)
        for key in last.keys() & others.keys():
            entry, value = joined[last[key]], others.pop(key)
            metadata = value["metadata"] | {"creationTimestamp": entry["metadata"].get("creationTimestamp")}
            joined[last[key]] = value | {"metadata": metadata, STATE: entry[STATE]}
        return [*joined, *others.values()]


def _identity(value: dict[str, Any]) -> tuple[Any, ...]:
    metadata = value.get("metadata") or {}
    return value["apiVersion"], value["kind"], metadata.get("namespace") or "default", metadata.get("name")


class DescribedWriter:
    """Prepares the described part of one snapshot. An anonymized one cannot have a user's own descriptions."""

    def __init__(self, given: DescribedInput, workloads: Iterable[Workload], *, anonymize: bool) -> None:
        self._given, self._inventory = given, given.inventory
        catalog = self._inventory.catalog
        self._catalog = Catalog() if anonymize else catalog
        self._trees: dict[tuple[str, str], FieldTree] = {}
        for each in (each for each in catalog if not anonymize or each in built_in()):
            for variable, paths in field_sinks(each, self._catalog).items():
                used = each.uses[variable].kinds if variable else ()
                keys = [(one.api_version.rpartition("/")[0], one.kind) for one in used] or [(each.group, each.kind)]
                for key in keys:
                    self._trees.setdefault(key, FieldTree()).add(paths)
        self._documents = [each for each in self._inventory.objects.values() if each.key[:2] in self._trees]
        self._trial = Trial(catalog, self._inventory.objects.values(), workloads)
        self._expected = {each.key: self._trial.expand(each) for each in self._documents if self._expansion(each)}

    def plain(self, keep_annotation: Callable[[str, str], bool]) -> DescribedPart:
        """Return the part of a snapshot that is not anonymized."""
        trimmer = Trimmer(keep_annotation=keep_annotation)
        selector = Selector(lambda item, _kind: trimmer.value(item), object_types=self._given.object_types)
        saved = {each.key: entries_of(each, self._selection(selector, each), self._trial) for each in self._documents}
        part = self._part(saved, self._compare(saved, trimmer.value, trimmer.value, exact=True))
        descriptions = (value for _, value in self._inventory.documents() if is_description(value))
        part.manifests[:0] = [
            {key: value[key] for key in ("apiVersion", "kind", "spec")} | {STATE: {}} for value in descriptions
        ]
        return part

    def anonymous(self, names: Collected) -> tuple[Pseudonyms, DescribedPart]:
        """Add this part's names to those of the other objects, and return all pseudonyms and the part."""
        self._collect(names)
        as_is = Trimmer({"ObjectMeta.annotations": lambda _, value: value}).value
        for remaining in reversed(range(_ROUNDS)):
            pseudonyms = names.pseudonyms()
            saved = self._anonymized(pseudonyms)
            pairs = self._compare(saved, struct_converter(pseudonyms), as_is, exact=False)
            if not (remaining and described_names.adopt_derived_names(names, pseudonyms, pairs.values())):
                break
        return pseudonyms, self._part(saved, pairs)

    def _collect(self, names: Collected) -> None:
        self._anonymized(names)
        convert = struct_converter(names)
        expansions = [*self._inventory.expansions.values(), *filter(None, self._expected.values())]
        workloads = [workload for each in expansions for workload in each.workloads]
        for item in (*workloads, *(item for each in expansions for item in self._given.generated(each))):
            convert(item)
        # Without such objects, a name that happens to be one of these words needs its pseudonym.
        public = described_names.public_words() if self._documents else frozenset()
        described_names.keep_public_names(names, public)
        described_names.link_numbered_pods(names, workloads)
        for kind, _, name in self._trial.used_workloads:
            names.made_of(kind.lower(), name, (OBJECT, name))

    def _anonymized(self, names: Names) -> dict[DocumentKey, list[dict[str, Any]]]:
        selector = Selector(struct_converter(names), described_names.renamer(names), self._given.object_types)
        return {each.key: entries_of(each, self._selection(selector, each)) for each in self._documents}

    def _selection(self, selector: Selector, document: Document) -> Callable[[dict[str, Any]], dict[str, Any]]:
        return lambda value: selector.document(value, self._trees[document.key[:2]])

    def _expansion(self, document: Document) -> Expansion | None:
        description = self._inventory.catalog.of(document.value["apiVersion"], document.key[1])
        return None if description is None else self._inventory.expansions[description.workload_kind, *document.key[2:]]

    def _compare(
        self,
        saved: Mapping[DocumentKey, list[dict[str, Any]]],
        convert: Callable[[Any], dict[str, Any]],
        as_is: Callable[[Any], dict[str, Any]],
        *,
        exact: bool,
    ) -> dict[DocumentKey, tuple[Any, Any]]:
        """Return for each object its expansion as `convert` writes it, and the expansion of what is saved."""
        loaded: dict[DocumentKey, Document] = {}
        for key, entries in saved.items():
            with suppress(ManifestError):
                for entry in entries:
                    document = Document.read("", restored(entry)[0], namespaced=bool(key[2]))
                    loaded[key] = document.applied_over(loaded.get(key))
        trial = self._trial.after_loading(self._catalog, loaded.values(), convert)
        return {
            key: (
                _summary(expected, convert, exact=exact),
                _summary(trial.expand(loaded[key]) if key in loaded else None, as_is, exact=exact),
            )
            for key, expected in self._expected.items()
        }

    def _part(
        self, saved: Mapping[DocumentKey, list[dict[str, Any]]], pairs: Mapping[DocumentKey, tuple[Any, Any]]
    ) -> DescribedPart:
        objects = self._inventory.objects
        lost = {key for key in objects if key not in saved or (key in pairs and pairs[key][0] != pairs[key][1])}
        lost = {self._root(key) for key in lost}  # An owner and its children describe the same pods.
        part = DescribedPart()
        workloads: dict[WorkloadKey, Workload] = {}
        for key, document in objects.items():
            expansion = self._expansion(document)
            if self._root(key) not in lost:
                part.manifests += saved[key]
                part.repeated.update(self._given.findings(document, expansion) if expansion else ())
            elif expansion is not None and key in lost:
                workloads |= {each.key: each for each in expansion.workloads}
                part.expansions += self._given.generated(expansion)
                part.notes.append(Finding(FindingKind.NOTE, f"{key[1]} {key[2]}/{key[3]}", FROZEN))
                part.superseded |= self._inventory.resolution.superseded_by(key, expansion)
        part.expansions += [replace(each, place="") for each in workloads.values()]
        part.superseded |= workloads.keys()
        return part

    def _root(self, key: DocumentKey) -> DocumentKey:
        """Return the topmost described owner of an object, or the object itself."""
        objects, seen = self._inventory.objects, {key}
        while (owner := objects[key].controller) is not None and owner in objects and owner not in seen:
            key = owner
            seen.add(key)
        return key if owner not in seen else min(seen)


def _summary(expansion: Expansion | None, convert: Callable[[Any], dict[str, Any]], *, exact: bool) -> Any:
    """Return what must be the same after loading. The hashes are not: they cover the fields that are omitted."""
    if expansion is None:
        return None
    workloads = [convert(replace(each, place="", revision="", applied_revision="")) for each in expansion.workloads]
    groups = [each["spec"] for each in expansion.objects if exact and each["kind"] == "PodGroup"]
    findings = [str(each) if exact else each.is_failure for each in expansion.findings]
    return as_json([workloads, groups, len(expansion.objects), findings])
