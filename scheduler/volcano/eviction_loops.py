"""Stops the loop in which the replacements of victims take the room that their eviction freed."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from scheduler.volcano.model.result import SessionResult

MAX_PAUSE: Final = 300.0
"""Seconds after the last eviction at which a pause ends, even if a victim is still terminating."""


@dataclass
class _Evictor:
    victims: set[str] = field(default_factory=set)
    until: float = 0.0


class EvictionLoops:
    """Pauses the victims' groups while a group that had to evict again, without a bind in between, is pipelined.

    Volcano's allocate ignores other pods' nominations, and an eviction can move the victim's queue to the front.
    `paused` maps each paused group to the reason.
    """

    def __init__(self) -> None:
        self._evictors: dict[str, _Evictor] = {}
        self._new_victims: dict[str, set[str]] = {}
        self.paused: dict[str, str] = {}

    def record(self, group: str, victim_group: str) -> None:
        """Record an eviction of the current session."""
        self._new_victims.setdefault(group, set()).add(victim_group)

    def update(self, result: SessionResult, now: float) -> float | None:
        """Update `paused` after a session. Return the seconds until a pause ends, or None if there is none."""
        bound = {placement.job for placement in result.binds.values()}
        self._evictors = {
            key: evictor
            for key, evictor in self._evictors.items()
            if key not in bound and key in result.jobs and result.jobs[key].waiting
        }
        for key, victims in self._new_victims.items():
            former = self._evictors.get(key)
            self._evictors[key] = _Evictor(victims | former.victims, now + MAX_PAUSE) if former else _Evictor(victims)
        self._new_victims = {}
        pipelined = {placement.job for placement in result.pipelined.values()}
        active = {key: one for key, one in self._evictors.items() if key in pipelined and now < one.until}
        before = self.paused
        self.paused = {
            victim: f"waiting for {key} to use the resources that evictions freed for it"
            for key, evictor in active.items()
            for victim in evictor.victims - active.keys()
        }
        if before.keys() - self.paused.keys():
            return 0.0
        return min((evictor.until - now for evictor in active.values()), default=None)
