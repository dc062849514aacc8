"""Lets a plugin prevent evictions that cannot help because of a rule of its own, such as a quota or a quorum."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.interface import FilterPlugin, PostFilterPlugin

_GUARDS: Final = "preemption guards"
_SCOPE: Final = "preemption scope"


class PreemptionGuard:
    """Is asked before another plugin evicts for a pod. Explanations ask too, so the methods must not write."""

    def why_not_preempt(self, cycle: Cycle) -> str:
        """Return why no eviction on any node would get the pod bound, or ""."""
        del cycle
        return ""

    def why_still_rejected(self, cycle: Cycle) -> str:
        """Return why the pod would be rejected in the current state, in which victims may be removed, or ""."""
        del cycle
        return ""

    def most_admitted(self, cycle: Cycle, pods: Sequence[PodInfo]) -> int:
        """Return at most how many of these members of the pod's group would be admitted in the current state."""
        del cycle
        return len(pods)

    def group_check(self, cycle: Cycle, pods: Sequence[PodInfo]) -> Callable[[], bool]:
        """Return a test of whether all these members would be admitted. It runs once for each possible victim."""
        return lambda: self.most_admitted(cycle, pods) >= len(pods)


class Scope(NamedTuple):
    """The plugins that may evict for a pod, and the filters that are known to apply to the members of its group."""

    post_filters: Sequence[PostFilterPlugin]
    filters: Sequence[FilterPlugin]


def guard_preemption(cycle: Cycle, guard: PreemptionGuard) -> None:
    """From PreFilter, have a guard asked before anything is evicted in this attempt."""
    guards = guards_of(cycle)
    if guard not in guards:
        cycle.data[_GUARDS] = (*guards, guard)


def guards_of(cycle: Cycle) -> tuple[PreemptionGuard, ...]:
    """Return the guards of an attempt."""
    guards: tuple[PreemptionGuard, ...] = cycle.data.get(_GUARDS, ())
    return guards


def set_scope(cycle: Cycle, post_filters: Sequence[PostFilterPlugin], filters: Sequence[FilterPlugin] = ()) -> None:
    """Tell the guards about the profile. Without `filters`, they know only those that the pod itself did not skip."""
    if _GUARDS in cycle.data:
        cycle.data[_SCOPE] = Scope(post_filters, filters or cycle.filters)


def scope_of(cycle: Cycle) -> Scope | None:
    """Return what `set_scope` stored, or None."""
    return cycle.data.get(_SCOPE)
