"""Runs the controllers of all workloads, after the input is read and after each what-if change."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.api.conditions import is_terminating
from scheduler.api.selectors import compile_label_selector
from scheduler.api.unsupported import refusal
from scheduler.simulate.admission.resource_claims import retry_claims
from scheduler.simulate.controllers.base import Controller
from scheduler.simulate.controllers.cron_job import next_job, start_run
from scheduler.simulate.controllers.daemon_set import DaemonSetController
from scheduler.simulate.controllers.deployment import DeploymentController
from scheduler.simulate.controllers.job import JobController
from scheduler.simulate.controllers.ownership import Ownership
from scheduler.simulate.controllers.role import NumberedRoleController, RoleController
from scheduler.simulate.controllers.stateful_set import StatefulSetController
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.limits import MAX_CREATED_PODS, MAX_REPLICAS, over_limit
from scheduler.simulate.workloads import (
    CRON_JOB,
    DAEMON_SET,
    DEPLOYMENT,
    JOB,
    REPLICA_SET,
    STATEFUL_SET,
    Workload,
)
from scheduler.simulate.world import ChangeError, World, key_of

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from scheduler.api.objects import Pod
    from scheduler.simulate.workloads import WorkloadKey

_CONTROLLERS: Final[dict[str, type[Controller]]] = {
    DEPLOYMENT: DeploymentController,
    STATEFUL_SET: StatefulSetController,
    DAEMON_SET: DaemonSetController,
    JOB: JobController,
}


def controller_for(world: World, workload: Workload) -> Controller:
    """Return the controller of a workload; for a CronJob, that of its next Job."""
    if workload.role is not None:
        return (NumberedRoleController if workload.role.numbered else RoleController)(world, workload)
    if workload.kind == CRON_JOB:
        workload = next_job(workload)
    return _CONTROLLERS.get(workload.kind, Controller)(world, workload)


def reconcile(world: World) -> list[str]:
    """Create and delete pods until each workload has its desired pods. Return a message for each that changed.

    Outdated pods stay, and their workloads are listed in `world.rollouts`. A second call changes nothing.
    Raises AdmissionError, or ChangeError before it creates any pod if that would exceed a limit.
    """
    ownership = world.index(Ownership)
    findings = [start_run(world, each) for each in list(world.workloads) if each.kind == CRON_JOB and not each.deleting]
    findings += [finding for each in world.workloads for finding in _unapplied(ownership, each)]
    controllers = [controller_for(world, each) for each in world.workloads if _manages_pods(ownership, each)]
    check_limits(world, controllers)
    world.rollouts.clear()
    world.waits_for.clear()
    for controller in controllers:
        controller.adopt()
    notes = []
    # Controllers retry, so the quota that one of them releases is available to all.
    for controller in sorted(controllers, key=lambda each: not each.surplus()):
        before = len(controller.pods())
        controller.sync()
        findings += controller.findings
        if (after := len(controller.pods())) != before:
            notes.append(_describe(controller.workload, before, after))
    _order_roles(world, controllers)
    retry_claims(world)
    world.findings[:] = [*(each for each in world.findings if each not in ownership.findings), *findings]
    ownership.findings = set(findings)
    return notes


def check_limits(world: World, controllers: Iterable[Controller]) -> None:
    """Raise ChangeError if the controllers would create too many pods or claims."""
    pods, claims = world.index(Ownership).created, 0
    for controller in controllers:
        workload = controller.workload
        if not (problem := over_limit(workload.replicas, MAX_REPLICAS, "replicas")):
            count = len(controller.missing())
            pods += count
            spec = workload.template.spec
            ephemeral = sum(each.ephemeral is not None for each in spec.volumes)
            generated = sum(bool(each.resource_claim_template_name) for each in spec.resource_claims)
            claims += count * (len(workload.claims) + ephemeral + generated)
            problem = over_limit(pods, MAX_CREATED_PODS, "new pods in total") or over_limit(
                claims, MAX_CREATED_PODS, "new claims in total"
            )
        if problem:
            raise ChangeError(": ".join(filter(None, (workload.place, workload.title, problem))))


def _order_roles(world: World, controllers: Iterable[Controller]) -> None:
    """Make the new pods of a role wait for the last pending pod of the role that it comes after."""
    ownership = world.index(Ownership)
    last: dict[WorkloadKey, list[Pod]] = {}
    for controller in controllers:
        if (key := controller.workload.after) is None:
            continue
        if key not in last:
            last[key] = [pod for pod in ownership.pods(key) if not (pod.spec.node_name or is_terminating(pod))][-1:]
        new = [pod for pod in controller.pods() if not (pod.metadata.creation_timestamp or pod.spec.node_name)]
        world.waits_for |= {key_of(pod): key_of(before) for before in last[key] for pod in new}


def _manages_pods(ownership: Ownership, workload: Workload) -> bool:
    if workload.kind == REPLICA_SET and not workload.owner:
        # A Deployment adopts the ReplicaSets that it once orphaned.
        owners = [ownership.workload_of(pod) for pod in ownership.pods(workload.key)[:1]]
        if any(owner is not None and owner.kind == DEPLOYMENT for owner in owners):
            return False
    if _misses_own_pods(workload) or workload.unsupported:
        return False
    return not workload.deleting and workload.kind != CRON_JOB and workload.owner != DEPLOYMENT


def _misses_own_pods(workload: Workload) -> bool:
    """Return whether a manifest's selector does not match its template. A Job's selector is usually generated."""
    if workload.stored or workload.selector is None or workload.kind in (JOB, CRON_JOB):
        return False
    return not compile_label_selector(workload.selector).matches(workload.template.metadata.labels)


def _unapplied(ownership: Ownership, workload: Workload) -> Iterator[Finding]:
    """Yield findings for the parts of a workload that no controller acts on."""
    title, pods = workload.title, ownership.pods(workload.key)
    if workload.immutable_field:
        yield Finding(
            FindingKind.NOT_CREATED, title, f"the update would be rejected: {workload.immutable_field} is immutable"
        )
    if _misses_own_pods(workload):
        yield Finding(FindingKind.NOT_CREATED, title, "it would be rejected: its selector does not match its template")
    if workload.unsupported and workload.kind != CRON_JOB and not (workload.deleting or workload.progress.finished):
        missing = workload.replicas if workload.changed else max(workload.replicas - len(pods), 0)
        message = f"{refusal('it', workload.unsupported)}, so its pods are neither created, deleted nor updated"
        yield Finding(FindingKind.NOT_SIMULATED, title, message, missing, hides_pods=missing > 0)
    parent = ownership.workload((workload.owner, workload.namespace, workload.owner_name))
    if workload.owner == DEPLOYMENT and parent is None and len(pods) < workload.replicas:
        message = "its missing pods are not created, because the input lacks its Deployment"
        yield Finding(FindingKind.NOT_SIMULATED, title, message, workload.replicas - len(pods), hides_pods=True)
    if workload.kind in (STATEFUL_SET, DAEMON_SET) and (count := sum(map(is_terminating, pods))):
        message = "the replacements of its terminating pods are not simulated"
        yield Finding(FindingKind.NOT_SIMULATED, title, message, count, hides_pods=not workload.stored)


def _describe(workload: Workload, before: int, after: int) -> str:
    if before:
        return f"Scaled {workload.title} from {before} to {after}."
    return f"Created {after} pod{'' if after == 1 else 's'} for {workload.title}, which had none."
