"""Writes the phase, conditions, pod counts and events of PodGroups."""

from __future__ import annotations

import time
from collections import defaultdict
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.api import volcano as api
from scheduler.api.kinds import manifest_of
from scheduler.api.times import parse_time
from scheduler.concurrency.suspension import with_checkpoints
from scheduler.config.volcano.types import DEFAULT_SCHEDULER_NAME
from scheduler.volcano.kinds import POD_GROUPS
from scheduler.volcano.model.result import JobResult, SessionResult, changed_keys
from scheduler.volcano.model.task import TaskStatus
from scheduler.volcano.ownership import Owner, owner_of
from scheduler.volcano.status.lanes import Lanes
from scheduler.volcano.status.patching import changed_fields, patch_status, timestamp

if TYPE_CHECKING:
    from scheduler.api.meta import ObjectMeta
    from scheduler.api.resources import CustomObject
    from scheduler.client.objectwriter import Manifest
    from scheduler.framework.handle import Handle
    from scheduler.volcano.model.result import SkippedJob
    from scheduler.volcano.status.events import Events

_GANG_WAITS: Final = "tasks in gang unschedulable"

_OPPOSITE: Final = {api.SCHEDULED: api.UNSCHEDULABLE, api.UNSCHEDULABLE: api.SCHEDULED}
_LAST_TIME: Final = parse_time("9999-12-31T23:59:59Z")
"""No time can be written after this one."""

_Event = tuple[str, str, str]
"""Type, reason and message."""


class _Status(NamedTuple):
    phase: str
    running: int
    succeeded: int
    failed: int
    condition: api.PodGroupCondition | None

    def changes(self, session: str, status: Manifest) -> Manifest:
        """Return the merge patch for a stored status.

        As in Volcano, conditions of other types stay true. Its Job controller believes the newest, so the current one
        is dated after its opposite, even within one second or if clocks differ.
        """
        wanted = self._asdict()
        if (condition := wanted.pop("condition")) is not None:
            by_type = {item.get("type"): item for item in status.get("conditions") or ()}
            old = by_type.get(condition.type, {})
            new = {name: getattr(condition, name) for name in ("type", "status", "reason", "message")}
            opposite = _transition_time(by_type.get(_OPPOSITE.get(condition.type)))
            opposite = opposite if opposite < _LAST_TIME else 0
            if changed_fields(old, new) or (opposite and opposite >= _transition_time(old)):
                new |= {"transitionID": session, "lastTransitionTime": timestamp(max(time.time(), opposite + 1))}
                by_type[condition.type] = {name: value for name, value in (old | new).items() if value != ""}
                wanted["conditions"] = list(by_type.values())
        return changed_fields(status, wanted)


class _Reported(NamedTuple):
    job: JobResult
    stored: CustomObject
    status: _Status


class GroupStatuses:
    """Writes what changed for the groups in a session's result, which never has those of other schedulers."""

    def __init__(self, handle: Handle, events: Events, name: str = DEFAULT_SCHEDULER_NAME) -> None:
        self._handle = handle
        self._name = name
        self._events = events
        self._work = Lanes(handle.spawn)
        self._reported: dict[str, _Reported] = {}
        self._recorded: dict[str, tuple[str, list[_Event]]] = {}
        """By job, the UID of its group and its current events."""
        self._last: dict[str, JobResult | SkippedJob] = {}
        self._plugin_events: dict[str, list[_Event]] = {}
        self._version = 0

    def publish(self, result: SessionResult) -> None:
        """Queue the status patches and record the new events."""
        store, before = self._handle.state.objects, self._last
        names = store.changes(POD_GROUPS.key, self._version)
        self._last, self._version = {**result.jobs, **result.skipped}, store.version(POD_GROUPS.key)
        changed = changed_keys(before, self._last)
        keys = dict.fromkeys([*changed, *(result.jobs if names is None else map("/".join, names))])
        for key in with_checkpoints(keys):
            if key in result.jobs:
                self._update(result.jobs[key], result.uid)
            elif self._reported.pop(key, None):
                self._work.discard(_work_key(key))
        self._record_events(result, changed)

    def _update(self, job: JobResult, session: str) -> None:
        stored, last = self._stored(job.group.metadata), self._reported.get(job.key)
        if stored is None or (last and last.job is job and last.stored is stored):
            return
        if job.phase == api.PENDING and self._is_unclaimed(job):
            return  # After a restart, a phase would look like the work of another Volcano.
        count = job.counts.get
        counts = count(TaskStatus.RUNNING, 0), count(TaskStatus.SUCCEEDED, 0), count(TaskStatus.FAILED, 0)
        status = _Status(job.phase, *counts, None if job.deferred and not job.ready else job.condition)
        self._reported[job.key] = _Reported(job, stored, status)
        if last and last.status == status and last.stored is stored:
            return  # written, or still being written
        if (last and last.status != status) or status.changes(session, manifest_of(stored).get("status") or {}):
            urgent = last is None or last.status.phase != status.phase  # controllers wait for phases
            write = partial(self._write, stored, status, session)
            self._work.put(stored.metadata.namespace, _work_key(job.key), write, urgent=urgent)

    def _is_unclaimed(self, job: JobResult) -> bool:
        store = self._handle.state.objects
        return not any(job.counts.values()) and owner_of(store, self._name, job.group) is Owner.UNKNOWN

    async def _write(self, stored: CustomObject, status: _Status, session: str) -> None:
        latest, changes = manifest_of(self._stored(stored.metadata) or stored), partial(status.changes, session)
        await patch_status(self._handle.writer, POD_GROUPS, latest, changes, subresource=False)

    def _stored(self, meta: ObjectMeta) -> CustomObject | None:
        stored = self._handle.state.objects.get(POD_GROUPS.key, meta.namespace, meta.name)
        return stored if stored is not None and stored.metadata.uid == meta.uid else None

    def _record_events(self, result: SessionResult, changed: list[str]) -> None:
        extra: dict[str, list[_Event]] = defaultdict(list)
        for event in result.events:
            extra[event.job].append((event.type, event.reason, event.message))
        before, self._plugin_events = self._plugin_events, extra
        if extra != before:
            changed = changed + [key for key in {*extra, *before} if extra.get(key) != before.get(key)]
        for key in with_checkpoints(dict.fromkeys(changed)):
            job = self._last.get(key)
            if job is None or job.group is None:
                self._recorded.pop(key, None)
            elif isinstance(job, JobResult):
                self._record_new(key, job.group, [*extra.get(key, ()), *_events_of(job)])
            else:
                self._record_new(key, job.group, [("Warning", job.reason, job.message)])
        for eviction in result.evictions.values():
            if eviction.job in result.jobs:
                self._record(result.jobs[eviction.job].group, ("Normal", "Evict", eviction.reason))

    def _record_new(self, key: str, group: api.PodGroup, events: list[_Event]) -> None:
        meta = group.metadata
        for item in events:
            if self._is_current(key, group, item):
                continue
            if _GANG_WAITS in item[2]:  # usually true only while its pods are being created
                record = partial(self._record_if_current, key, group, item)
                self._work.put(meta.namespace, f"record an event for {meta.uid}", record, urgent=False)
            else:
                self._record(group, item)
        self._recorded[key] = meta.uid, events

    def _is_current(self, key: str, group: api.PodGroup, event: _Event) -> bool:
        uid, events = self._recorded.get(key, ("", []))
        return uid == group.metadata.uid and event in events

    async def _record_if_current(self, key: str, group: api.PodGroup, event: _Event) -> None:
        if self._is_current(key, group, event):
            self._record(group, event)

    def _record(self, group: api.PodGroup, event: _Event) -> None:
        meta = group.metadata
        self._events.record(POD_GROUPS.reference(meta.namespace, meta.name, meta.uid), *event)


def _transition_time(condition: Manifest | None) -> int:
    """Return the Unix second of a stored condition, or 0 if it has none."""
    with suppress(ValueError):
        return max(0, int(parse_time(str((condition or {}).get("lastTransitionTime")))))
    return 0


def _work_key(job: str) -> str:
    return f"write the status of PodGroup {job}"


def _events_of(job: JobResult) -> list[_Event]:
    if errors := [("Warning", api.UNSCHEDULABLE, hold.message) for hold in job.holds if hold.stage == "error"]:
        return errors
    if job.phase in (api.RUNNING, api.COMPLETED):
        return [("Normal", api.SCHEDULED, "pod group is ready")] if job.phase != job.group.status.phase else []
    if job.deferred or (job.ready and not job.waiting):  # a gang that was just bound is still Inqueue
        return []
    tasks = f"{job.counts.get(TaskStatus.PENDING, 0)}/{sum(job.counts.values())}"
    return [("Warning", api.UNSCHEDULABLE, f"{tasks} {_GANG_WAITS}: {job.fit_error}")]
