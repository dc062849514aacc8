"""Finds what is wrong with the ElasticQuotas of a namespace, and records it in events on them."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final, NamedTuple

import msgspec

from scheduler.contrib.capacity_scheduling.quota import ELASTIC_QUOTAS, Quota, age
from scheduler.sdk import Kind, ObjectReference

if TYPE_CHECKING:
    from scheduler.sdk import Handle

_MANIFESTS: Final[Kind[dict[str, Any]]] = Kind("scheduling.x-k8s.io/v1alpha1", "ElasticQuota", "elasticquotas")
"""The quotas as dicts, which include those that cannot be decoded."""
_INVALID: Final = "InvalidQuota"
_MAX_NOTE: Final = 1024


class Problem(NamedTuple):
    """The reason and note of a Warning event on a quota."""

    regarding: ObjectReference
    reason: str
    note: str


class Problems:
    """The problems of each namespace's quotas.

    Events start with the first call of `remind`, because a replica that does not schedule must not write.
    """

    def __init__(self, handle: Handle) -> None:
        self._handle = handle
        self._manifests = handle.watched(_MANIFESTS)
        self._found: dict[str, list[Problem]] = {}
        self._reported: dict[str, list[Problem]] = {}
        self._changed: set[str] = set()
        self._scheduling = False
        self._manifests.subscribe(self._on_quota)

    def of(self, namespace: str) -> list[Problem]:
        """Return the problems of a namespace. Raises PluginError while quotas cannot be watched."""
        if namespace not in self._found:
            if not self._manifests.all(namespace):
                return []
            self._found[namespace] = self._find(namespace)
        return self._found[namespace]

    def error(self, namespace: str) -> str:
        """Return why no pod of the namespace is admitted, or ""."""
        return next((problem.note for problem in self.of(namespace) if problem.reason == _INVALID), "")

    def remind(self, rejected_in: str = "") -> None:
        """Record the new problems, and again those of a namespace whose pod was rejected, since events expire."""
        self._scheduling = True
        if rejected_in:
            self._reported.pop(rejected_in, None)
            self._changed.add(rejected_in)
        while self._changed and self._manifests.synced:
            namespace = self._changed.pop()
            problems = self.of(namespace)
            known = {(one.regarding.uid, one.note) for one in self._reported.pop(namespace, ())}
            if problems:
                self._reported[namespace] = problems
            for regarding, reason, note in problems:
                if (regarding.uid, note) not in known:
                    short = note.encode()[:_MAX_NOTE].decode(errors="ignore")
                    self._handle.record_event(regarding, reason, short, warning=True)

    def _find(self, namespace: str) -> list[Problem]:
        problems, readable = [], []
        for manifest in self._manifests.all(namespace):
            stored = ELASTIC_QUOTAS.stored(manifest)
            try:
                readable.append(ELASTIC_QUOTAS.read(stored))
            except ValueError as exc:
                problems.append(Problem(_reference(stored), _INVALID, str(exc)))
        if not readable:
            return problems
        quota, *ignored = map(Quota, sorted(readable, key=age))
        if quota.error:
            problems.append(Problem(_reference(quota.source), _INVALID, quota.error))
        elif quota.warning:
            problems.append(Problem(_reference(quota.source), "MinAboveMax", quota.warning))
        for other in ignored:
            note = f"ElasticQuota {other.key} is ignored because {quota.key} is older; delete one of them"
            problems.append(Problem(_reference(other.source), "DuplicateQuota", note))
        return problems

    def _on_quota(self, old: dict[str, Any] | None, new: dict[str, Any] | None) -> None:
        namespace = (new or old or {})["metadata"]["namespace"]
        self._found.pop(namespace, None)
        was_idle = not self._changed
        self._changed.add(namespace)
        if self._scheduling and was_idle:
            self._handle.spawn(self._report_soon())

    async def _report_soon(self) -> None:
        """Report once the change is complete. By then, an explanation has undone its hypothetical quota."""
        self.remind()


def _reference(quota: Any) -> ObjectReference:
    """Return a reference with the resourceVersion, so that a new problem is not counted as a repeated event."""
    meta = quota.metadata
    reference = ELASTIC_QUOTAS.reference(meta.namespace, meta.name, meta.uid)
    return msgspec.structs.replace(reference, resource_version=meta.resource_version)
