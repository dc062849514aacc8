"""The resourcequota plugin. Source: volcano pkg/scheduler/plugins/resourcequota."""

from __future__ import annotations

from collections import defaultdict
from typing import TYPE_CHECKING

from scheduler.api.quantity import ZERO, Quantity, parse
from scheduler.volcano.kinds import RESOURCE_QUOTAS
from scheduler.volcano.model.resource import Resource, scale_of
from scheduler.volcano.model.result import Hold
from scheduler.volcano.plugins.admission import reject
from scheduler.volcano.session.plugin import JobEnqueueable, SessionView, Vote

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

    from scheduler.api.volcano import ResourceQuota
    from scheduler.config.volcano.types import PluginOption
    from scheduler.volcano.model.job import Job


class NamespaceQuota(JobEnqueueable):
    """Admits a group if its minResources fit every ResourceQuota of its namespace.

    Names must match exactly: a quota on `requests.cpu` does not limit `cpu`. Scopes are ignored.
    """

    def __init__(self, option: PluginOption, session: SessionView) -> None:
        super().__init__(option, session)
        self._admitted: defaultdict[tuple[str, str], Quantity] = defaultdict(lambda: ZERO)

    def job_enqueueable(self, job: Job) -> Vote | Hold:
        """Check the quotas, counting the groups that this session has admitted."""
        for stored in self.session.state.objects.in_namespace(RESOURCE_QUOTAS.key, job.namespace):
            if hold := self._check(job, RESOURCE_QUOTAS.read(stored)):
                return reject(self.session, job, hold)
        return Vote.PERMIT

    def job_enqueued(self, job: Job) -> None:
        """Count the job's minResources for the rest of the session."""
        for name, amount in _parsed(job.group.spec.min_resources).items():
            self._admitted[job.namespace, name] += amount

    def _check(self, job: Job, quota: ResourceQuota) -> Hold | None:
        requested, hard, used = map(_parsed, (job.group.spec.min_resources, quota.status.hard, quota.status.used))
        needed = {n: amount + used.get(n, ZERO) + self._admitted[job.namespace, n] for n, amount in requested.items()}
        names = sorted(name for name in needed.keys() & hard.keys() if hard[name] < needed[name])
        if not names:
            return None
        details = ", ".join(
            f"{label}: " + ",".join(f"{name}={amounts.get(name, ZERO)}" for name in names)
            for label, amounts in (("requested", requested), ("used", used), ("limited", hard))
        )
        message = f"resource quota insufficient, {details} (ResourceQuota {quota.metadata.name})"
        return Hold(message, limit="quota", needed=_resource(needed, names), allowed=_resource(hard, names))


def _parsed(quantities: Mapping[str, str] | None) -> dict[str, Quantity]:
    return {name: parse(text) for name, text in (quantities or {}).items()}


def _resource(quantities: Mapping[str, Quantity], names: Iterable[str]) -> Resource:
    return Resource({name: quantities[name].approximate() * scale_of(name) for name in names})
