"""Summarizes the members of a gang."""

from __future__ import annotations

from collections import defaultdict
from typing import TYPE_CHECKING, Final

from scheduler.explain.groups import NOT_TRIED
from scheduler.explain.views import Members

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.cache.pods import PodInfo

_MAX_NAMES: Final = 100


def member_views(states: Iterable[tuple[str, str, str]]) -> tuple[Members, ...]:
    """Group members, each given as namespace/name, state and reason, by state and reason."""
    pods = defaultdict(list)
    for key, state, reason in states:
        pods[state, reason].append(key)
    return tuple(
        Members(state=state, reason=reason, count=len(keys), pods=tuple(sorted(keys)[:_MAX_NAMES]))
        for (state, reason), keys in sorted(pods.items(), key=lambda item: (item[0][0] == NOT_TRIED, item[0]))
    )


def may_depend_on_ties(pods: Sequence[PodInfo]) -> bool:
    """Return whether the node that one of these pods gets can change how many of them fit.

    It cannot for equal pods that only take resources.
    """
    if not pods[1:]:
        return False
    shape = pods[0].shape
    spec = shape.pod.spec
    interact = shape.terms.required or shape.terms.required_anti or spec.topology_spread_constraints or shape.volumes
    return bool(interact or spec.resource_claims) or any(pod.shape.pod.spec != spec for pod in pods)
