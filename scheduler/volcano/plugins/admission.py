"""Helpers for the plugins that admit groups against a limit. Source: volcano pkg/scheduler/plugins/util."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.api.volcano import UNSCHEDULABLE
from scheduler.volcano.model.result import GroupEvent, Hold

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.resource import Resource
    from scheduler.volcano.session.plugin import SessionView


def reserved_by(job: Job) -> Resource:
    """Return `job.reserved`."""
    return job.reserved


def overflow(used: Resource, request: Resource, limit: Resource) -> dict[str, float]:
    """Return `used` plus `request` for each requested resource where that is above the limit, without tolerance."""
    return {n: needed for n in request.requested() if (needed := used.get(n) + request.get(n)) > limit.get(n)}


def listing(adjective: str, names: Iterable[str]) -> str:
    """Return a text such as "insufficient cpu, insufficient memory"."""
    return ", ".join(f"{adjective} {name}" for name in names)


def reject(session: SessionView, job: Job, hold: Hold) -> Hold:
    """Record the event for a group that was not enqueued, and return the hold."""
    session.result.events.append(GroupEvent(job.key, "Normal", UNSCHEDULABLE, hold.message))
    return hold
