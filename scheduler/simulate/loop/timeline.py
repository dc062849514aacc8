"""The interface through which a replay makes time pass in a simulation."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Protocol

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.api.objects import Pod
    from scheduler.simulate.findings import Finding
    from scheduler.simulate.loop.controller_view import ControllerView
    from scheduler.simulate.loop.runner import Step
    from scheduler.simulate.loop.scheduling import Clock, Scheduling


class Timeline(Protocol):
    """Advances a simulation's clock, and creates and removes pods of its own."""

    def begin(self, simulation: Any, clock: Clock, view: ControllerView, scheduling: Scheduling) -> None:
        """Attach to a Simulation, before its cluster syncs."""

    async def run(self, steps: Sequence[Step], pods: int) -> list[Finding]:
        """Take the place of `run_until_settled`. The last step ends all waits at Permit."""

    def owns(self, uid: str) -> bool:
        """Return whether a pod is one of its own. The simulation keeps no decisions on those."""

    def started(self, pod: Pod) -> None:
        """Note that a kubelet has started a pod."""
