"""Merges a workload's manifest into the existing workload, as `kubectl apply` does."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.api.quantity import milli_value
from scheduler.simulate.revision import TEMPLATE_GENERATION
from scheduler.simulate.workloads import CRON_JOB, DAEMON_SET, DEPLOYMENT, JOB, REPLICA_SET, STATEFUL_SET

if TYPE_CHECKING:
    from scheduler.simulate.workloads import Workload


def apply_workload(old: Workload | None, new: Workload) -> Workload:
    """Return the workload that results from applying `new` over `old`."""
    if old is None:
        return new
    same = new.revision in (old.revision, old.applied_revision)
    if old.stored and (field := _immutable_field(old, new, same_template=same)):
        return replace(old, immutable_field=field)
    keeps_scale = new.scale is None and old.stored and "scale" not in old.applied_fields
    keeps_paused = new.paused is None and old.stored and "paused" not in old.applied_fields
    source = old if same else new
    return replace(
        new,
        uid=old.uid,
        owner=old.owner,
        owner_name=old.owner_name,
        deleting=old.deleting,
        progress=old.progress,
        selector=new.selector or old.selector,
        paused=old.paused if keeps_paused else new.paused,
        template=source.template,
        revision=source.revision,
        applied_revision=source.applied_revision,
        revision_labels=old.revision_labels if same else _next_generation(old),
        stored=old.stored and same and (old.kind != CRON_JOB or _job_size(old) == _job_size(new)),
        changed=old.changed or not same,
    ).scaled(old.scale if keeps_scale else new.scale)


def _job_size(cron_job: Workload) -> tuple[int, int | None]:
    return cron_job.replicas, cron_job.completions


def _next_generation(old: Workload) -> dict[str, str]:
    generation = old.revision_labels.get(TEMPLATE_GENERATION, "")
    return {TEMPLATE_GENERATION: str(int(generation[:18]) + 1)} if generation.isdecimal() else {}


def _immutable_field(old: Workload, new: Workload, *, same_template: bool) -> str:
    """Return an immutable field that differs, or ""."""
    fixed_selector = old.kind in (DEPLOYMENT, REPLICA_SET, STATEFUL_SET, DAEMON_SET)
    differences = {
        "spec.selector": fixed_selector and new.selector not in (None, old.selector),
        "spec.podManagementPolicy": new.ordered != old.ordered,
        "spec.volumeClaimTemplates": _claims(new) != _claims(old),
        "spec.template": old.kind == JOB and not same_template and not old.paused,
        "spec.completionMode": old.kind == JOB and new.indexed != old.indexed,
        "spec.completions": old.kind == JOB and not old.indexed and new.completions not in (None, old.completions),
    }
    return next((field for field, differs in differences.items() if differs), "")


def _claims(workload: Workload) -> list[object]:
    return [
        (
            claim.metadata.name,
            claim.spec.storage_class_name,
            claim.spec.access_modes,
            milli_value(claim.spec.resources.requests.get("storage", "0")),
        )
        for claim in workload.claims
    ]
