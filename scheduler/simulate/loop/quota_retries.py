"""Lets controllers create the pods and device claims that a quota rejected, once others have released it."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.api.admission import ResourceQuota
from scheduler.api.devices import ResourceClaimTemplate
from scheduler.simulate.admission.errors import Rejection
from scheduler.simulate.admission.resource_claims import retry_claims
from scheduler.simulate.controllers.ownership import Ownership
from scheduler.simulate.controllers.reconcile import controller_for
from scheduler.simulate.findings import Finding, FindingKind, counted
from scheduler.simulate.rollout.availability import is_available

if TYPE_CHECKING:
    from scheduler.simulate.controllers.base import Controller
    from scheduler.simulate.loop.controller_view import ControllerView
    from scheduler.simulate.rollout.mirror import JournaledCluster


class QuotaRetries:
    """Retries the workloads that were short of pods when the simulation began.

    `superseded` has the initial findings that no longer hold.
    """

    def __init__(self, view: ControllerView, cluster: JournaledCluster) -> None:
        self._view, self._cluster = view, cluster
        world = view.initial
        rejected = {each.subject: each for each in world.findings if each.kind is FindingKind.NOT_CREATED and each.pods}
        limited = {namespace for namespace, _ in world.of(ResourceQuota)} if rejected else ()
        self._short = [
            (workload, rejected[workload.title])
            for workload in (world.workloads if limited else ())
            if workload.namespace in limited and workload.title in rejected and workload.key not in world.rollouts
        ]
        self._limits_claims = bool(world.of(ResourceQuota) and world.of(ResourceClaimTemplate))
        self._tried_at = cluster.changes
        self.superseded: dict[Finding, Finding | None] = {}
        """The finding that replaces each outdated one, or None if all its pods were created."""

    def step(self) -> bool:
        """Create the pods and claims that fit their quota now. Return whether there were any."""
        may_help = (self._short or self._limits_claims) and self._cluster.deletions
        if not may_help or self._tried_at == self._cluster.changes:
            return False
        world = self._view.world()
        ownership = world.index(Ownership)
        short = ((ownership.workload(workload.key) or workload, finding) for workload, finding in self._short)
        created = [self._retry(controller_for(world, workload), finding) for workload, finding in short]
        self._tried_at = self._cluster.changes
        return retry_claims(world) or any(created)

    def _retry(self, controller: Controller, finding: Finding) -> bool:
        current = self.superseded.get(finding, finding)
        if current is None or controller.workload.progress.finished:
            return False
        left, reason = current.pods, ""
        for slot in controller.missing()[:left]:
            if controller.workload.ordered and not all(map(is_available, controller.pods())):
                reason = "OrderedReady waits for a pod that is not ready"
                break
            if isinstance(result := controller.create(slot), Rejection):
                reason = result.message
                break
            left -= 1
        if left == current.pods:
            return False
        message = f"{counted(left, 'pod')} would never be created: {reason}"
        self.superseded[finding] = Finding(finding.kind, finding.subject, message, left) if left else None
        return True
