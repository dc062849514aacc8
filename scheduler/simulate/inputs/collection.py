"""Holds the objects of a simulation's inputs. Later inputs override earlier ones."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Any, Final, TypeAlias

from scheduler.api.meta import Model
from scheduler.api.objects import Node, Pod
from scheduler.api.reservation import without_reservation
from scheduler.api.resources import resource_of
from scheduler.assembly.errors import ManifestError
from scheduler.assembly.skew import ClusterVersion, unsupported_warning
from scheduler.escaping import escape_line
from scheduler.simulate.admission.apply import applied_over
from scheduler.simulate.controllers.apply import apply_workload
from scheduler.simulate.devices.claims import changes_requests
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.inputs.baseline import CLUSTER, Baseline
from scheduler.simulate.inputs.decoding import decode_declared
from scheduler.simulate.inputs.described import decode_generated, manifest_findings, unread_finding
from scheduler.simulate.inputs.directories import KUSTOMIZATION
from scheduler.simulate.inputs.history import History, identity_of
from scheduler.simulate.inputs.kueue import kueue_findings
from scheduler.simulate.inputs.unknown_kinds import effect_of, unknown_kind_findings
from scheduler.simulate.kinds.description import is_description
from scheduler.simulate.kinds.documents import Document
from scheduler.simulate.kinds.generated import with_spec_of
from scheduler.simulate.kinds.inventory import Inventory

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.api.kinds import Kind
    from scheduler.simulate.snapshot.archive import About
    from scheduler.simulate.workloads import Workload
    from scheduler.version import Release

__all__ = ["CLUSTER", "RESERVATIONS_IGNORED", "Manifests"]

RESERVATIONS_IGNORED: Final = "Ignored the taints with which Berth has reserved nodes: reservations end by themselves."


class Manifests:
    """The simulation input: objects with API server defaults, the configuration, and notes on what was skipped.

    - `config`: the location and value of the KubeSchedulerConfiguration.
    - `workloads`: objects with pod templates, by kind, namespace and name.
    - `custom`: the WorkloadKinds and the objects of described kinds, which `declare` expands.
    - `skipped`: counts of objects that scheduling does not read, by kind.
    - `other_versions`: the apiVersions of the documents whose kinds are not built in.
    - `replaced`: counts of objects that replaced earlier ones, by the source of the replacement.
    - `left_out`: the resources (by plural name) that could not be listed, and the consequence.
    - `notes`: other remarks on the input, one sentence each.
    - `findings`: what could affect the result and was not read. `unsupported` counts the `skipped` objects among them.
    - `snapshots`: the header of each snapshot, by source.
    - `directories`: the inputs that are directories or archives.
    - `history`: the documents of workloads and custom objects, and which of them the change touches.
    - `namespace`: the namespace for documents that name none.
    - `count`: the number of objects read so far.
    - `reserved`: the nodes that Berth had reserved, as they were read. `objects` has them without that taint.
    - `cluster_version`: the version of the live cluster that was read, if any.
    - `release`: the Kubernetes release of the cluster or of the last snapshot that has one, or empty.

    An object replaces one of the same kind and name from an earlier input, and takes its position. Names must be unique
    within one input.
    """

    def __init__(self) -> None:
        self.config: tuple[str, dict[str, Any]] | None = None
        self.workloads: dict[tuple[str, str, str], Workload] = {}
        self.skipped: Counter[str] = Counter()
        self.other_versions: set[str] = set()
        self.replaced: Counter[str] = Counter()
        self.left_out: dict[str, str] = {}
        self.notes: list[str] = []
        self.cluster_version: ClusterVersion | None = None
        self.release: Release = ()
        self.reserved: list[Node] = []
        self.findings: list[Finding] = []
        self.unsupported: Counter[str] = Counter()
        self.snapshots: dict[str, About] = {}
        self.directories: set[str] = set()
        self.history = History()
        self.namespace = ""
        self.count = 0
        self.custom = Inventory()
        self._kinds: Sequence[Kind[Any]] = ()
        self._as_read: tuple[list[Model], list[Workload]] | None = None
        self._added: list[tuple[str, str, Any]] = []
        """The input, place and value of every object and workload, including replaced ones."""
        self._objects: dict[_Key, Model] = {}
        self._places: dict[_Key, str] = {}
        self._current_places: dict[tuple[type, str, str, str], str] = {}
        self._input = ""
        self._unknown: list[tuple[str, list[tuple[str, dict[str, Any]]]]] = [("", [])]
        """For each input, its name and the (place, document) pairs of kinds that are not built in."""

    @property
    def objects(self) -> list[Model]:
        """All objects, in the order of the input."""
        return list(self._objects.values())

    @property
    def source(self) -> str:
        """The name of the input that is being read."""
        return self._input

    def begin(self, source: str) -> None:
        """Start a new input, whose objects override those of earlier inputs."""
        self._current_places = {}
        self._input = source
        self._unknown.append((source, []))

    def set_cluster_version(self, version: ClusterVersion) -> None:
        """Record the version of the live cluster, and its warning."""
        self.cluster_version = version
        if version.warning and not version.is_unsupported:  # which is a finding instead
            self.notes.append(f"berth: warning: {version.warning}")
        self.set_release(version.release)

    def set_release(self, release: Release) -> None:
        """Record the release of an input. One that Berth does not support is a finding."""
        self.release = release
        finding = Finding(FindingKind.NOT_SIMULATED, "", unsupported_warning(release))
        if finding.message and finding not in self.findings:
            self.findings.append(finding)

    def set_aside(self, place: str, value: dict[str, Any], *, trimmed: bool = False) -> None:
        """Store a document of a kind that is not built in, until the configuration is known.

        A `trimmed` one, from a snapshot, is not compared with other versions of the object.
        """
        self._unknown[-1][1].append((place, value))
        if not trimmed:
            self.history.add(self._input, value)
        self.count += 1
        self.other_versions.add(value["apiVersion"])

    def undeclared(self) -> list[tuple[str, dict[str, Any]]]:
        """Return the place and value of each document that is set aside."""
        return [entry for _, values in self._unknown for entry in values]

    def add_beneath(self, documents: Sequence[dict[str, Any]], objects: Iterable[Model]) -> None:
        """Add more of the cluster's documents and objects, as if they had been read before all other inputs."""
        self._unknown.insert(0, (CLUSTER, [(CLUSTER, value) for value in documents]))
        for value in documents:
            self.history.add_first(CLUSTER, value)
            self.count += 1
            self.other_versions.add(value["apiVersion"])
        for item in objects:
            if self._objects.setdefault(_key(item), item) is item:
                self._added.append((CLUSTER, CLUSTER, item))

    def declare(self, kinds: Sequence[Kind[Any]], live: Iterable[Model] = ()) -> None:
        """Add the documents of these kinds, overriding the cluster's `live` objects, and expand the described ones.

        Raises ManifestError.
        """
        for item in live:
            self._objects.setdefault(_key(item), item)
            self._added.append((CLUSTER, CLUSTER, item))
        unread = []
        for place, value in self.undeclared():
            if is_description(value):
                self.custom.describe(place, value)
        unknown, self._unknown = self._unknown, []
        self._kinds = kinds
        for source, values in unknown:
            self.begin(source)
            for place, value in values:
                if self._take(place, value):
                    self.skipped -= Counter([value["kind"]])
                else:
                    unread.append(value)
        self._expand()
        self.findings += [*unknown_kind_findings(unread, self.history), *kueue_findings(self.history)]
        self.unsupported.update(value["kind"] for value in unread if effect_of(value))
        present = {type_ for type_, _, _ in self._objects}
        missing = [kind for kind in kinds if kind.resource.type not in present and not kind.optional]
        self.notes += [f"The input has no {kind}, which a plugin reads." for kind in missing]

    def _take(self, place: str, value: dict[str, Any]) -> bool:
        """Add a document that was set aside, and return whether anything reads it."""
        if is_description(value):
            return True
        if (declared := decode_declared(place, value, self._kinds)) is not None:
            self.add(place, declared)
        if (document := self.custom.read(place, value)) is not None:
            self._add_described(document)
        return declared is not None or document is not None

    def _add_described(self, document: Document) -> None:
        key = (f"{document.key[1]}.{document.key[0]}", *document.key[2:])
        self._register(document.place, key, document)
        old = self.custom.objects.get(document.key)
        if old is not None and document.stored and not old.stored:
            message = f"its manifest is overridden by the dump in {self._input}; pass the dump first"
            self.findings.append(self.history.not_simulated(identity_of(document.value), message))
        self.custom.add(document)

    def _expand(self) -> None:
        """Add the workloads and objects that the operators of the described objects create."""
        if not self.custom.objects:
            return
        self._as_read = objects, workloads = self.as_read()
        pods = [item for item in objects if isinstance(item, Pod)]
        result = self.custom.resolve({each.key: each for each in workloads}, pods)
        self.findings += [*manifest_findings(self.custom), *result.findings]
        kept = {each.key: each for each in workloads if each.key not in result.superseded}
        self.workloads = kept | result.workloads
        for removed in self.decode_generated(result.removed.values()):
            self._objects.pop(_key(removed), None)
        for key, value in result.objects.items():
            if (item := decode_generated(value, self._kinds)) is None:
                self.findings.append(unread_finding(key, value))
            elif _key(item) not in self._objects or key in result.updated:
                self._objects[_key(item)] = with_spec_of(self._objects.get(_key(item)), item)

    @property
    def declared_kinds(self) -> Sequence[Kind[Any]]:
        """The kinds that the configuration reads in addition to the built-in ones. Call `declare` first."""
        return self._kinds

    def as_read(self) -> tuple[list[Model], list[Workload]]:
        """Return the objects and workloads without what the described objects expand to."""
        return self._as_read or (self.objects, list(self.workloads.values()))

    def decode_generated(self, values: Iterable[dict[str, Any]]) -> list[Model]:
        """Decode those of an expansion's objects that the configuration reads. Raises ManifestError."""
        return [item for value in values if (item := decode_generated(value, self._kinds)) is not None]

    def add(self, place: str, item: Model) -> None:
        """Add an object. Raises ManifestError if the current input already has one of the same kind and name."""
        if isinstance(item, Node):
            item = self._unreserved(item)
        key = _key(item)
        self._register(place, (resource_of(type(item)).kind, *key[1:]), item)
        if key in self._objects:
            if self._input != CLUSTER:  # which is listed twice for a kind that is both described and declared
                self.replaced[self._input] += 1
            if changes_requests(self._objects[key], item):
                message = "its spec is immutable: an API server rejects the update, so delete and recreate it"
                subject = f"{type(item).__name__} {'/'.join(key[1:])}"
                self.findings.append(Finding(FindingKind.NOT_CREATED, subject, message))
            item = applied_over(self._objects[key], item)
        self._places[key] = place
        self._objects[key] = item

    def _unreserved(self, node: Node) -> Node:
        """Return a node without its reservation, which would not last until the simulated end state."""
        plain = without_reservation(node)
        if plain is not node:
            if not self.reserved:
                self.notes.append(RESERVATIONS_IGNORED)
            self.reserved.append(node)
        return plain

    def add_workload(self, workload: Workload) -> None:
        """Add a workload. Raises ManifestError if this input already has one of its kind and name."""
        self._register(workload.place, workload.key, workload)
        old = self.workloads.get(workload.key)
        if old is not None and workload.stored and not old.stored:
            message = f"its manifest is overridden by the dump in {self._input}; pass the dump first"
            differs = old.revision not in (workload.revision, workload.applied_revision) or old.scale != workload.scale
            self.findings.append(Finding(FindingKind.NOT_SIMULATED, workload.title, message, hides_pods=differs))
        self.workloads[workload.key] = apply_workload(old, workload)

    def _register(self, place: str, key: tuple[str, str, str], item: object) -> None:
        if (first := self._current_places.get((type(item), *key))) is not None:
            kind, namespace, name = key
            named = escape_line(f"{kind} {f'{namespace}/' if namespace else ''}{name}")
            hints = "".join(f"\n{finding}" for finding in self.findings if finding.message == KUSTOMIZATION)
            raise ManifestError(f"{place}: {named} is defined twice; it is also in {first}{hints}")
        self._current_places[type(item), *key] = place
        self._added.append((self._input, place, item))
        self.count += 1

    def noted(self, subject: str, sentence: str) -> Finding:
        """Add a note on something that was not simulated, and return it as a finding for structured output."""
        self.notes.append(sentence)
        return Finding(FindingKind.NOT_SIMULATED, subject, sentence)

    def require_objects(self) -> None:
        """Raise ManifestError if no input had an object."""
        if not self.count:
            raise ManifestError("the input is empty: it contains no objects")

    def check_anonymized(self, *, has_other_input: bool = False) -> None:
        """Record a finding for each anonymized snapshot that is combined with other objects."""
        message = "this snapshot is anonymized, so its names, namespaces and labels do not match the other input"
        for source, about in self.snapshots.items():
            if about.anonymized and (has_other_input or len({entry[0] for entry in self._added}) > 1):
                self.findings.append(Finding(FindingKind.NOT_SIMULATED, source, message))

    def baseline(self, *, has_change: bool) -> Manifests:
        """Return the input as it was before the change. `has_change` is whether flags make a change."""
        baseline = Baseline(
            self._added, self.history, snapshots=self.snapshots, directories=self.directories, has_change=has_change
        )
        before = Manifests()
        before._kinds = self._kinds
        before.custom = self.custom.with_objects(self.custom.used_objects())
        for source, place, item in baseline.entries():
            if source != before._input:
                before.begin(source)
            if isinstance(item, Document):
                before.custom.objects.setdefault(item.key, item)
            elif not isinstance(item, Model):
                if item.key not in before.workloads:
                    before.add_workload(item)
            elif _key(item) not in before._objects:
                before.add(place, item)
        before.findings = baseline.findings()
        before._expand()
        # An object that a later input changes is part of the change, even if neither version can be simulated.
        final = self.custom.objects
        changed = {"/".join(key[2:]) for key, old in before.custom.objects.items() if final[key].value != old.value}
        before.findings = [
            each for each in before.findings if not (each.hides_pods and each.subject.rpartition(" ")[2] in changed)
        ]
        return before

    def place_of(self, item: Model) -> str:
        """Return where the object of this kind and name was read, or "" if it is not in the input."""
        return self._places.get(_key(item), "")


_Key: TypeAlias = "tuple[type[Model], str, str]"


def _key(item: Model) -> _Key:
    """Return an object's identity: type, namespace and name."""
    metadata: Any = item.metadata  # type: ignore[attr-defined]  # every kind has it, but Model does not declare it
    namespace = (metadata.namespace or "default") if resource_of(type(item)).namespaced else ""
    return type(item), namespace, metadata.name
