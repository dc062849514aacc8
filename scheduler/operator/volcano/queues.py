"""Keeps each Queue's state and its PodGroup counts."""

from __future__ import annotations

from collections import Counter
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any, Final

from scheduler.api import volcano as api
from scheduler.api.decode import DecodeError
from scheduler.volcano.kinds import POD_GROUPS, QUEUES
from scheduler.volcano.status.patching import changed_fields, patch_status

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.api.resources import CustomObject
    from scheduler.client.objectwriter import Manifest, ObjectWriter
    from scheduler.client.workqueue import Submit

_CLOSED_STATES: Final = (api.CLOSING, api.CLOSED)


class QueueController:
    """Opens new queues, closes a Closing one after its last group, and makes children follow their parent."""

    def __init__(self, writer: ObjectWriter, submit: Submit) -> None:
        self._writer = writer
        self._submit = submit
        self._queues: dict[str, Manifest] = {}
        self._children: dict[str, set[str]] = {}
        self._counts: Counter[tuple[str, str]] = Counter()
        self._counted: dict[str, tuple[str, str]] = {}
        """The queue and phase of each group, by UID."""

    def on_queue(self, event: str | None, body: Mapping[str, Any]) -> None:
        """Handle a Queue event."""
        name = body["metadata"]["name"]
        if old := self._queues.pop(name, {}):
            self._children[_parent(old)].remove(name)
            if not self._children[_parent(old)]:
                del self._children[_parent(old)]
        if event != "DELETED":
            self._children.setdefault(_parent(body), set()).add(name)
            self._queues[name] = dict(body)
            self._enqueue(name)
        if _state(old) != _state(body):
            for child in sorted(self._children.get(name, ())):
                self._enqueue(child)

    def on_group(self, old: CustomObject | None, new: CustomObject | None) -> None:
        """Handle a PodGroup event. Invalid groups are not counted."""
        before, after = self._counted.pop(old.metadata.uid, None) if old else None, None
        if new is not None:
            with suppress(DecodeError):
                group = POD_GROUPS.read(new)
                after = group.spec.queue or api.DEFAULT_QUEUE, group.status.phase or api.PENDING
                self._counted[new.metadata.uid] = after
        for key, change in ((before, -1), (after, 1)):
            if key is not None and before != after:
                self._counts[key] += change
                if not self._counts[key]:
                    del self._counts[key]
                self._enqueue(key[0])

    def forget_queues(self) -> None:
        """Forget the queues, because they are no longer followed."""
        self._queues.clear()
        self._children.clear()

    def _enqueue(self, name: str) -> None:
        is_new = not _state(self._queues.get(name, {}))
        self._submit(f"reconcile Queue {name}", partial(self._reconcile, name), urgent=is_new)

    async def _reconcile(self, name: str) -> None:
        """Make at most one write. Its event starts the next step."""
        if (queue := self._queues.get(name)) is None:
            return
        closed, parent = _state(queue) in _CLOSED_STATES, _state(self._queues.get(_parent(queue), {}))
        marked = (queue["metadata"].get("annotations") or {}).get(api.CLOSED_BY_PARENT) == "true"
        if parent and not closed and marked != (parent in _CLOSED_STATES):
            mark = {api.CLOSED_BY_PARENT: "false" if marked else "true"}
            meta = {"resourceVersion": queue["metadata"]["resourceVersion"], "annotations": mark}
            await self._writer.patch(QUEUES, "", name, {"metadata": meta})
            return
        changes = partial(self._changes, name, parent if marked else "")
        if changes(queue.get("status") or {}):
            await patch_status(self._writer, QUEUES, queue, changes, subresource=True)

    def _changes(self, name: str, inherited: str, status: Manifest) -> Manifest:
        counts = {phase.lower(): self._counts[name, phase] for phase in api.PHASES}
        state = api.CLOSING if inherited in _CLOSED_STATES else inherited or status.get("state") or api.OPEN
        if state == api.CLOSING and not any(counts.values()):
            state = api.CLOSED
        return changed_fields(status, {**counts, "state": state})


def _state(queue: Mapping[str, Any]) -> str:
    return (queue.get("status") or {}).get("state") or ""


def _parent(queue: Mapping[str, Any]) -> str:
    return (queue.get("spec") or {}).get("parent") or ""
