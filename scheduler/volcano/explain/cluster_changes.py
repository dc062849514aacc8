"""Proposes changes to a Volcano group's pods and to nodes."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.gangs.explain.cluster_changes import misfit_candidates

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.framework.runtime.profile import Profile
    from scheduler.gangs.explain.changes import Candidate
    from scheduler.volcano.explain.outcome import Outcome


def cluster_candidates(
    outcome: Outcome, state: ClusterState, profile: Profile, errors: dict[str, str], daemons: Sequence[PodInfo] = ()
) -> list[Candidate]:
    """Return none for a group that the session skipped. Explainer failures are added to `errors`."""
    if outcome.job.key not in outcome.session.jobs:
        return []
    return misfit_candidates(outcome.misfit(state)._replace(daemons=daemons), state, profile, errors)
