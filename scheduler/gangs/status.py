"""Writes the condition PodGroupInitiallyScheduled (updatePodGroupCondition in schedule_one_podgroup.go)."""

from __future__ import annotations

import asyncio
import logging
from datetime import UTC, datetime
from typing import TYPE_CHECKING, Final

import msgspec
from msgspec.structs import replace

from scheduler.api.decode import DecodeError, decode_as
from scheduler.api.pod_groups import INITIALLY_SCHEDULED, POD_GROUPS, Condition, PodGroup
from scheduler.client.errors import ApiError, NotLeadingError, TransportError
from scheduler.framework.backlog import with_backlog
from scheduler.framework.pod_groups import PodGroups

if TYPE_CHECKING:
    from collections.abc import Container

    from scheduler.framework.handle import Handle

log = logging.getLogger(__name__)

SCHEDULED: Final = "Scheduled"
_DELAYS: Final = (0.0, 0.0, 0.1, 0.5, 2.0)
"""Seconds before each try of a write."""
_MAX_MESSAGE: Final = 32768


class StatusWriter:
    """Writes each group's latest condition in the background, one request at a time. True never becomes False."""

    def __init__(self, handle: Handle) -> None:
        self._handle = with_backlog(handle)
        self._wanted: dict[str, Condition] = {}
        """By the UID of each PodGroup that is being written."""

    def set(self, group: PodGroup, reason: str, message: str) -> None:
        """Report the result of an attempt."""
        uid = group.metadata.uid
        wanted = Condition(
            type=INITIALLY_SCHEDULED,
            status=str(reason == SCHEDULED),
            reason=reason,
            message=message.encode()[:_MAX_MESSAGE].decode(errors="ignore"),
            observed_generation=group.metadata.generation,
        )
        if uid in self._wanted:
            if self._wanted[uid].status != "True":
                self._wanted[uid] = wanted
        elif _updated(group, wanted) is not None:
            self._wanted[uid] = wanted
            self._handle.spawn(self._write(group))

    async def _write(self, group: PodGroup) -> None:
        meta, problem = group.metadata, ""
        try:
            for tried, delay in enumerate(_DELAYS):
                if delay:
                    await asyncio.sleep(delay)
                try:
                    await self._try(group, read=tried > 0)
                except NotLeadingError:
                    return
                except ApiError as exc:
                    problem = "" if exc.is_not_found else str(exc)
                    if exc.status < 500 and exc.status not in (409, 429):
                        break
                except (TransportError, DecodeError) as exc:
                    problem = str(exc)
                else:
                    return
        finally:
            del self._wanted[meta.uid]
        if problem:
            log.warning("Writing the status of PodGroup %s/%s failed: %s", meta.namespace, meta.name, problem)
            reference = POD_GROUPS.reference(meta.namespace, meta.name, meta.uid)
            self._handle.record_event(reference, "FailedStatusUpdate", problem, warning=True)

    async def _try(self, group: PodGroup, *, read: bool) -> None:
        """Write until the PodGroup has the wanted condition. With `read`, do not trust the cached version."""
        writer, uid = self._handle.writer, group.metadata.uid
        if read:
            manifest = await writer.get(POD_GROUPS, *group.key)
            if manifest is None or manifest["metadata"].get("uid") != uid:
                return
            group = decode_as(PodGroup, manifest)
        written = None
        while written is not self._wanted[uid]:
            written = self._wanted[uid]
            if (conditions := _updated(group, written)) is None:
                return
            # A merge patch replaces the whole list, so the version protects the conditions of other writers.
            patch = {
                "metadata": {"resourceVersion": group.metadata.resource_version},
                "status": {"conditions": msgspec.to_builtins(conditions)},
            }
            group = decode_as(PodGroup, await writer.patch(POD_GROUPS, *group.key, patch, status=True))


def restore_conditions(handle: Handle, schedulers: Container[str]) -> None:
    """Report the groups that one of `schedulers` has bound, but whose condition the previous leader did not write."""
    groups, writer = PodGroups(handle.state), StatusWriter(handle)
    for stored in handle.state.objects.all(POD_GROUPS.key):
        group = groups.last_known((stored.metadata.namespace, stored.metadata.name))
        if group is None or any((c.type, c.status) == (INITIALLY_SCHEDULED, "True") for c in group.status.conditions):
            continue
        bound = [pod for pod in groups.scheduled(group.key) if pod.scheduler_name in schedulers]
        if bound and len(bound) >= groups.minimum(group):
            writer.set(group, SCHEDULED, "")


def _updated(group: PodGroup, wanted: Condition) -> list[Condition] | None:
    """Return the group's conditions with `wanted` set, or None if they stay as they are."""
    conditions = group.status.conditions
    old = next((condition for condition in conditions if condition.type == wanted.type), None)
    if old is not None and old.status == wanted.status:
        new = replace(wanted, last_transition_time=old.last_transition_time)
    else:
        new = replace(wanted, last_transition_time=datetime.now(tz=UTC).strftime("%Y-%m-%dT%H:%M:%SZ"))
    if old is None:
        return [*conditions, new]
    if old == new or (old.status == "True" and new.status != "True"):
        return None
    return [new if condition is old else condition for condition in conditions]
