"""Drops the preemption candidates that the attempt's guards object to."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.concurrency.suspension import checkpoint
from scheduler.framework.preemption_guards import guards_of

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.preemption_guards import PreemptionGuard
    from scheduler.plugins.defaultpreemption.candidates import DryRun


def apply_guards(cycle: Cycle, dry_run: DryRun, preemptor: object) -> str:
    """Keep only the candidates that can help. Return the objection if that leaves none, otherwise "".

    A plugin that is both preemptor and guard has applied its own rule already.
    """
    guards = [guard for guard in guards_of(cycle) if guard is not preemptor]
    # A pod that a guard rejects may fit on a node as it is. The dry run reports that as an error, which would keep the
    # next PostFilter plugin from running.
    if (dry_run.candidates or dry_run.errors) and (objection := _objection(cycle, guards, ())):
        dry_run.candidates = [one for one in dry_run.candidates if not _objection(cycle, guards, one.victims)]
        if not dry_run.candidates:
            return objection
    if not dry_run.candidates:
        return ""
    return _first(guard.why_not_preempt(cycle) for guard in guards)


def _objection(cycle: Cycle, guards: Sequence[PreemptionGuard], victims: Sequence[PodInfo]) -> str:
    if not guards:
        return ""
    checkpoint()
    with cycle.state.what_if() as trial:
        for victim in victims:
            trial.remove(victim)
        return _first(guard.why_still_rejected(cycle) for guard in guards)


def _first(reasons: Iterable[str]) -> str:
    return next(filter(None, reasons), "")
