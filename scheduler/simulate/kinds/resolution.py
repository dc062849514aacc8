"""Expands all described objects of an input, and reconciles the results with what the cluster already has."""

from __future__ import annotations

from collections import defaultdict
from functools import cached_property
from typing import TYPE_CHECKING, Any, Final

import msgspec
from msgspec.structs import replace

from scheduler.api.conditions import is_terminal
from scheduler.api.owners import controller_of
from scheduler.assembly.errors import ManifestError
from scheduler.simulate.controllers.job import COMPLETION_INDEX
from scheduler.simulate.controllers.role_index import owns
from scheduler.simulate.controllers.templates import matches_template
from scheduler.simulate.findings import Finding, FindingKind, abbreviated
from scheduler.simulate.kinds.documents import Document, DocumentKey, document_key
from scheduler.simulate.kinds.expansion import Expansion, MissingObjectError, expand, title_of, without_pods
from scheduler.simulate.kinds.expressions import ExpressionError
from scheduler.simulate.kinds.merging import same_template, with_changes
from scheduler.simulate.limits import MAX_ROLES, MAX_TEMPLATE_BYTES, over_limit
from scheduler.simulate.revision import revision_of
from scheduler.simulate.workloads import JobProgress, is_workload

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from scheduler.api.objects import Pod
    from scheduler.simulate.kinds.catalog import Catalog
    from scheduler.simulate.kinds.schema import Description, UsedKind
    from scheduler.simulate.workloads import Workload, WorkloadKey

_MAX_DEPTH: Final = 5


class Resolution:
    """One expansion of `documents`, given the input's other `workloads` and its `pods`.

    - `expansions`: the result for each described object, including that of its children, by kind, namespace and name.
    - `workloads`, `objects` and `findings`: all results together.
    - `updated`: the keys of the objects that differ from what the operator made for the dumped object.
    - `removed`: the PodGroups that it made for the dumped object, and now deletes.
    - `superseded`: the input's workloads, such as a Rollout's ReplicaSets, whose pods belong to a role.
    """

    def __init__(
        self,
        catalog: Catalog,
        documents: Mapping[DocumentKey, Document],
        workloads: Mapping[WorkloadKey, Workload],
        pods: Sequence[Pod],
    ) -> None:
        self._catalog, self._documents, self._given, self._pods = catalog, documents, workloads, pods
        self._roles = self._size = 0
        self._done: set[DocumentKey] = set()
        self._uses_changed = False
        self.expansions: dict[WorkloadKey, Expansion] = {}
        self.workloads: dict[WorkloadKey, Workload] = {}
        self.objects: dict[DocumentKey, dict[str, Any]] = {}
        self.findings: list[Finding] = []
        self.updated: set[DocumentKey] = set()
        self.removed: dict[DocumentKey, dict[str, Any]] = {}
        self.superseded: set[WorkloadKey] = set()

    def run(self) -> Resolution:
        """Expand every described object, owners first. Raises ManifestError."""
        for document in sorted(self._documents.values(), key=self._depth):
            if document.key not in self._done:
                self.resolve(document)
        return self

    def resolve(self, document: Document, parent: Expansion | None = None, depth: int = 0) -> Expansion:
        """Expand an object and its children. Raises ManifestError."""
        description = self._catalog.of(document.value["apiVersion"], document.value["kind"])
        if description is None:
            return Expansion()
        self._done.add(document.key)
        if depth > _MAX_DEPTH:
            raise ManifestError(f"{document.place}: {title_of(description, document)}: its objects nest too deeply")
        self._uses_changed = False
        result = self._expand(description, document, parent)
        before = self._before(description, document, result)
        self._merge_workloads(description, document, before, result)
        result.findings += self._unclaimed_pods(description, document, result)
        self.findings += result.findings
        previous = {document_key(item): item for item in before.objects}
        objects, result.objects = result.objects, []
        for item in objects:
            self._add_object(document, item, previous.get(document_key(item)), result, depth)
        for key, item in previous.items():
            if item["kind"] == "PodGroup" and key not in self.objects and not (result.failed or result.ended):
                self.removed[key] = item
        self.expansions[description.workload_kind, *document.key[2:]] = result
        return result

    def used(self, kind: UsedKind, namespace: str, name: str) -> dict[str, Any] | None:
        """Return an object that a described object refers to, or None if the input lacks it."""
        if is_workload(kind.api_version, kind.kind):
            workload = self._given.get((kind.kind, namespace, name))
            self._uses_changed |= workload is not None and workload.changed
            return None if workload is None else _as_document(workload)
        key = (kind.api_version.rpartition("/")[0], kind.kind, namespace if kind.namespaced else "", name)
        return self._documents[key].value if key in self._documents else None

    def pods(self, workload: Workload) -> list[Pod]:
        """Return the input's pods of a role, including finished ones."""
        role, index = workload.role, self._pod_index
        if role is None or role.is_direct:
            owner = workload.reference
            candidates = index.get((workload.namespace, "owner", owner.kind, owner.name), [])
        else:
            labels = workload.selector.match_labels.items() if workload.selector else ()
            groups = [index.get((workload.namespace, "label", *label), []) for label in labels]
            candidates = min(groups, key=len) if groups else list(self._pods)
        return [pod for pod in candidates if role is None or owns(workload, pod)]

    def reserve(self, roles: int = 0, size: int = 0) -> None:
        """Count roles to build, or the bytes of a template. Raises ExpressionError if the input has too many."""
        roles, size = self._roles + roles, self._size + size
        too_large = over_limit(size, MAX_TEMPLATE_BYTES, "bytes of pod templates in total")
        if problem := over_limit(roles, MAX_ROLES, "roles in total") or too_large:
            raise ExpressionError(problem)
        self._roles, self._size = roles, size

    @cached_property
    def _pod_index(self) -> dict[tuple[str, ...], list[Pod]]:
        index = defaultdict(list)
        for pod in self._pods:
            if (owner := controller_of(pod.metadata)) is not None:
                namespace = pod.metadata.namespace or "default"
                index[namespace, "owner", owner.kind, owner.name].append(pod)
                for label in pod.metadata.labels.items():
                    index[namespace, "label", *label].append(pod)
        return dict(index)  # type: ignore[arg-type]

    def superseded_by(self, key: DocumentKey, expansion: Expansion) -> set[WorkloadKey]:
        """Return the part of `superseded` that is due to one object."""
        owners = {(each.reference.kind, each.namespace, each.reference.name) for each in expansion.workloads}
        owned = (each for kind, _, _ in owners for each in self._given_by_owner.get((kind, *key[1:]), ()))
        return self.superseded & {*owners, *owned}

    @cached_property
    def _saved_revisions(self) -> set[str]:
        return {revision for each in self._documents.values() for revision in each.saved_revisions}

    @cached_property
    def _children(self) -> dict[tuple[DocumentKey, str], Document]:
        """The input's documents by their controller and their kind."""
        return {(each.controller, each.key[1]): each for each in self._documents.values() if each.controller}

    @cached_property
    def _given_by_owner(self) -> dict[tuple[str, ...], list[WorkloadKey]]:
        index: dict[tuple[str, ...], list[WorkloadKey]] = defaultdict(list)
        for each in self._given.values():
            index[each.kind, each.owner, each.namespace, each.owner_name].append(each.key)
        return index

    def _depth(self, document: Document) -> int:
        depth = 0
        while depth <= _MAX_DEPTH and (owner := document.controller) is not None and owner in self._documents:
            document, depth = self._documents[owner], depth + 1
        return depth

    def _expand(self, description: Description, document: Document, parent: Expansion | None) -> Expansion:
        """Expand an object. One that cannot be expanded gives a finding, or ManifestError if it is a bad manifest."""
        title, api_version = title_of(description, document), document.value["apiVersion"]
        try:
            if api_version.rpartition("/")[2] in description.versions:
                return expand(description, document, self, parent)
            reason = f"{api_version} is not described, only {', '.join(description.versions)}"
        except MissingObjectError as exc:
            reason = str(exc)
        except (ExpressionError, RecursionError) as exc:
            if not document.stored:
                raise ManifestError(f"{document.place}: {title}: {exc}") from exc
            reason = f"it is invalid: {exc}"
        message = f"its pods are not simulated, because {reason}"
        finding = Finding(FindingKind.NOT_SIMULATED, title, message, hides_pods=not document.stored)
        return Expansion(findings=[finding], failed=True)

    def _before(self, description: Description, document: Document, result: Expansion) -> Expansion:
        """Return what the operator has already made for an object."""
        if document.dumped is None:
            return Expansion()
        if document.dumped is document.value:
            return Expansion(list(result.workloads), result.objects, templates=result.templates)
        dumped = replace(document.with_value(document.dumped), dumped=document.dumped)
        return self._expand(description, dumped, None)

    def _merge_workloads(
        self, description: Description, document: Document, before: Expansion, result: Expansion
    ) -> None:
        previous = {each.key: each for each in before.workloads}
        changed = {each.key for each in result.workloads if self._has_outdated_pods(each, before, result, previous)}
        if changed and not (result.ended or result.suspended):
            message = "its pod template changes, and the replacement of its existing pods is not simulated"
            title = title_of(description, document)
            result.findings.append(Finding(FindingKind.NOT_SIMULATED, title, message, hides_pods=True))
        kept = [each for key, each in previous.items() if key not in result.templates]
        planned, result.workloads = [*result.workloads, *(kept if result.failed else map(without_pods, kept))], []
        for each in planned:
            if each.key not in self.workloads:  # A TrainJob and its JobSet describe the same Jobs.
                workload = self._merged(each, previous.get(each.key), changed=each.key in changed)
                workload = replace(workload, stored=False) if result.suspended and workload.role else workload
                self.workloads[each.key] = workload
                if workload.role is not None and not workload.role.is_direct:
                    kind, namespace = workload.reference.kind, workload.namespace
                    self.superseded.add((kind, namespace, workload.reference.name))
                    self.superseded.update(self._given_by_owner.get((kind, *document.key[1:]), ()))
            result.workloads.append(self.workloads[each.key])

    def _unclaimed_pods(self, description: Description, document: Document, result: Expansion) -> list[Finding]:
        """Report the object's pods that belong to no role, since the roles may then get duplicates of them."""
        owned = self._pod_index.get((document.key[2], "owner", document.key[1], document.key[3]), ())
        roles = [each for each in result.workloads if each.role is not None] if owned else []
        claimed = {pod.metadata.name for each in roles for pod in self.pods(each)}
        names = [pod.metadata.name for pod in owned if pod.metadata.name not in claimed and not is_terminal(pod)]
        if not names or result.failed or result.ended:
            return []
        message = f"no role matches the labels of its pods {abbreviated(names)}, so they do not count as replicas"
        return [Finding(FindingKind.NOT_SIMULATED, title_of(description, document), message, len(names))]

    def _has_outdated_pods(
        self, workload: Workload, before: Expansion, after: Expansion, previous: Mapping[WorkloadKey, Workload]
    ) -> bool:
        """Return whether a role's template changes. Without the dumped object, only its pods can show that."""
        if workload.key not in previous:
            pods = [pod for pod in self.pods(workload) if not is_terminal(pod)]
            return bool(pods) and not any(matches_template(pod, workload.template) for pod in pods)
        old, new = before.templates[workload.key], after.templates[workload.key]
        return previous[workload.key].replicas > 0 and (
            self._uses_changed
            or not (old is new or same_template(old, new) or revision_of(new) in self._saved_revisions)
        )

    def _merged(self, workload: Workload, previous: Workload | None, *, changed: bool) -> Workload:
        """Return a role's workload, given what the dumped object expands to. A Job in the input keeps its own state."""
        resized = previous is None or (previous.scale, previous.completions) != (workload.scale, workload.completions)
        workload = replace(workload, changed=changed, stored=not (resized or changed))
        if workload.role is not None:
            return workload
        if (given := self._given.get(workload.key)) is None:
            return replace(workload, progress=self._progress(workload)).scaled(workload.scale)
        given = replace(given, fails_owner=workload.fails_owner)
        if resized and (previous is not None or given.stored):
            return replace(given, completions=workload.completions, paused=False).scaled(workload.scale)
        return replace(given, deleting=given.deleting or workload.deleting)

    def _progress(self, job: Workload) -> JobProgress:
        """Infer the progress of a Job that the input lacks from its pods."""
        succeeded = [pod for pod in self.pods(job) if pod.status.phase == "Succeeded"]
        indexes = (pod.metadata.annotations.get(COMPLETION_INDEX, "") for pod in succeeded)
        return JobProgress(False, len(succeeded), ",".join(index[:10] for index in indexes if index.isdecimal()))

    def _add_object(
        self, owner: Document, item: dict[str, Any], previous: dict[str, Any] | None, result: Expansion, depth: int
    ) -> None:
        key = document_key(item)
        if self._catalog.of(item["apiVersion"], item["kind"]) is None:
            if not (result.ended or result.suspended):
                result.objects.append(self.objects.setdefault(key, item))
                if previous is not None and previous.get("spec") != item.get("spec"):
                    self.updated.add(key)
            return
        given = self._documents.get(key) or self._children.get((owner.key, item["kind"]))
        if given is not None and given.key not in self._done:
            value = given.value
            if previous is not None and previous != item:
                value = value | {"spec": with_changes(value.get("spec"), previous.get("spec"), item.get("spec"))}
            child = given if value is given.value else given.with_value(value)
            state = Expansion(suspended=result.suspended)
        else:
            child, state = Document.read(owner.place, item), result
            if previous is not None:
                dumped = child.value if previous == item else Document.read(owner.place, previous).value
                child = replace(child, dumped=dumped)
        inner = self.resolve(child, state, depth + 1)
        result.workloads += inner.workloads
        result.objects += inner.objects
        result.findings += inner.findings


def _as_document(workload: Workload) -> dict[str, Any]:
    spec = {"replicas": workload.scale, "selector": workload.selector, "template": workload.template}
    value = {"metadata": {"name": workload.name, "namespace": workload.namespace}, "spec": spec}
    document: dict[str, Any] = _without_nulls(msgspec.json.decode(msgspec.json.encode(value)))
    return document


def _without_nulls(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: _without_nulls(item) for key, item in value.items() if item is not None}
    return list(map(_without_nulls, value)) if isinstance(value, list) else value
