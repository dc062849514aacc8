"""Counts the desired and available pods of each workload in a simulation's end state."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from scheduler.simulate.controllers.ownership import Ownership
from scheduler.simulate.controllers.reconcile import controller_for
from scheduler.simulate.rollout.availability import is_available
from scheduler.simulate.workloads import CRON_JOB, DEPLOYMENT

if TYPE_CHECKING:
    from scheduler.simulate.world import World


class WorkloadOutcome(msgspec.Struct, frozen=True):
    """The end state of a workload ("Deployment shop/web"). `available` includes the pods of older revisions."""

    workload: str
    desired: int
    available: int


def workload_outcomes(world: World) -> list[WorkloadOutcome]:
    """Return the outcome of each workload that runs pods itself or through ReplicaSets, in input order."""
    ownership = world.index(Ownership)
    outcomes = []
    for workload in world.workloads:
        has_deployment = ownership.workload((DEPLOYMENT, workload.namespace, workload.owner_name)) is not None
        if workload.kind == CRON_JOB or workload.deleting or (workload.owner == DEPLOYMENT and has_deployment):
            continue
        controller = controller_for(world, workload)
        available = sum(map(is_available, controller.pods()))
        outcomes.append(WorkloadOutcome(workload.title, len(controller.slots()), available))
    return outcomes
