"""Dry-runs a profile's preemption plugin."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.framework.explain.explainers import explainer_of
from scheduler.framework.explain.interface import PreemptionExplainer

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.explain.preemption_views import Preemption
    from scheduler.framework.runtime.profile import Profile


def preemption(profile: Profile, cycle: Cycle) -> Preemption | None:
    """Return what preemption would do after a cycle without a feasible node, or None if the profile has none.

    Call it before the state changes. It has no side effects.
    """
    for plugin in profile.post_filter:
        if isinstance(explainer := explainer_of(plugin), PreemptionExplainer):
            return explainer.dry_run(profile, cycle)
    return None


def priority_needed(profile: Profile, cycle: Cycle, victims: Sequence[PodInfo]) -> int | None:
    """Return a priority with which the pod may evict these pods, or None if there is none."""
    for plugin in profile.post_filter:
        if isinstance(explainer := explainer_of(plugin), PreemptionExplainer):
            return explainer.priority_needed(profile, cycle, victims)
    return max(victim.priority for victim in victims) + 1 if profile.post_filter else None
