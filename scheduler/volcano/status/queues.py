"""Creates the default queues and writes each queue's allocated resources."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from scheduler.api.kinds import manifest_of
from scheduler.api.resource_names import CPU
from scheduler.api.volcano import ROOT_QUEUE
from scheduler.client.workqueue import WorkQueue
from scheduler.volcano.kinds import QUEUES
from scheduler.volcano.model.resource import Resource, scale_of
from scheduler.volcano.model.result import INVALID_HIERARCHY
from scheduler.volcano.status.manifests import DEFAULT_QUEUES, quantity_text
from scheduler.volcano.status.patching import changed_fields, create_if_missing, patch_status

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.client.objectwriter import Manifest
    from scheduler.framework.handle import Handle
    from scheduler.volcano.model.result import QueueResult, SessionResult
    from scheduler.volcano.status.events import Events


class QueueStatuses:
    """Writes `status.allocated` only when Berth's own total changes, so two schedulers never write in a loop.

    A queue that another scheduler uses is left to that scheduler, and so are its ancestors.
    """

    def __init__(self, handle: Handle, events: Events | None = None) -> None:
        self._events = events
        self._errors: dict[str, str] = {}
        self._handle = handle
        self._work = WorkQueue(handle.spawn)
        self._written: dict[str, dict[str, str]] = {}

    def publish(self, result: SessionResult) -> None:
        """Queue the writes, and record an event for each queue that has left the hierarchy."""
        store, writer = self._handle.state.objects, self._handle.writer
        if not self._handle.watched(QUEUES).synced:
            return
        for manifest in DEFAULT_QUEUES:
            name = manifest["metadata"]["name"]
            if store.get(QUEUES.key, "", name) is None:
                self._work.put(f"create Queue {name}", partial(create_if_missing, writer, QUEUES, manifest))
        self._record_errors(result)
        before, self._written = self._written, {}
        shared = {name for queue in result.shared_queues for name in _path_to_root(result.queues, queue)}
        for name, total in allocated_with_children(result.queues).items():
            if name in shared or (stored := store.get(QUEUES.key, "", name)) is None:
                continue
            allocated = self._written[stored.metadata.uid] = _quantities(total)
            if allocated != before.get(stored.metadata.uid, result.queues[name].queue.status.allocated):
                changes = partial(_changes, allocated)
                write = partial(patch_status, writer, QUEUES, manifest_of(stored), changes, subresource=True)
                self._work.put(f"write the status of Queue {name}", write, urgent=False)

    def _record_errors(self, result: SessionResult) -> None:
        before, self._errors = self._errors, {}
        for name, queue in result.queues.items():
            uid = queue.queue.metadata.uid
            self._errors[uid] = queue.error
            if self._events is not None and queue.error not in ("", before.get(uid)):
                self._events.record(QUEUES.reference("", name, uid), "Warning", INVALID_HIERARCHY, queue.error)


def allocated_with_children(queues: Mapping[str, QueueResult]) -> dict[str, Resource]:
    """Return the resources allocated to each queue and its descendants."""
    parts: dict[str, list[Resource]] = {name: [] for name in queues}
    for name, queue in queues.items():
        for ancestor in _path_to_root(queues, name):
            parts[ancestor].append(queue.allocated)
    return {name: Resource.total(part) for name, part in parts.items()}


def _path_to_root(queues: Mapping[str, QueueResult], name: str) -> set[str]:
    """Return a queue and its ancestors. A cycle or a missing parent ends the path."""
    path: set[str] = set()
    while name in queues and name not in path:
        path.add(name)
        name = queues[name].queue.spec.parent or ROOT_QUEUE
    return path


def _quantities(total: Resource) -> dict[str, str]:
    return {
        name: quantity_text(name, round(amount if name == CPU else amount / scale_of(name)))
        for name, amount in total.excess(Resource({})).items()
    }


def _changes(allocated: dict[str, str], status: Manifest) -> Manifest:
    old = status.get("allocated") or {}
    patch = changed_fields(old, dict.fromkeys(old) | allocated)
    return {"allocated": patch} if patch else {}
