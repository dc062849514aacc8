"""Finds the update strategies with which a stuck rollout completes."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from scheduler.explain.whynot.suggestions import rollouts
from scheduler.framework.explain.removal import Application
from scheduler.simulate.advice.confirmation import most_unavailable
from scheduler.simulate.advice.edits import set_strategy
from scheduler.simulate.advice.reruns import Edits, LimitError, smallest
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.workloads import DAEMON_SET, DEPLOYMENT

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from scheduler.framework.explain.suggestion import Suggestion
    from scheduler.simulate.advice.reruns import Reruns
    from scheduler.simulate.workloads import Workload


def strategy_notes(findings: Iterable[Finding], reruns: Reruns) -> Iterator[Finding]:
    """Yield a note for each stuck rollout that another strategy completes, or that could not be rerun."""
    stuck = {finding.subject for finding in findings if finding.kind is FindingKind.STUCK_ROLLOUT}
    for workload in reruns.world.rollouts.values():
        if workload.title not in stuck or workload.kind not in (DEPLOYMENT, DAEMON_SET):
            continue
        try:
            ways = list(_completing(workload, reruns))
        except LimitError:
            message = f"a higher maxUnavailable may help, but was not simulated: --max-reruns is {reruns.limit}"
            yield Finding(FindingKind.NOTE, workload.title, message)
        else:
            if ways:
                yield Finding(FindingKind.NOTE, workload.title, f"its rollout would complete with {', or '.join(ways)}")


def _completing(workload: Workload, reruns: Reruns) -> Iterator[str]:
    owner = Application(*workload.key)

    def completes(change: Suggestion) -> bool:
        edits = Edits()
        edits.of_input.append(partial(set_strategy, workload.key, change))
        outcome = reruns.outcome((change.kind, *change.details.items()), edits)
        return outcome is not None and workload.title not in outcome.short

    if workload.strategy.type == "Recreate":
        return
    if number := smallest(most_unavailable(workload), lambda size: completes(rollouts.max_unavailable(owner, size))):
        yield f"{'maxSurge: 0 and ' if workload.kind == DAEMON_SET else ''}maxUnavailable: {number}"
    if workload.kind == DEPLOYMENT and completes(rollouts.recreate(owner)):
        yield "the strategy Recreate"
