"""Gives controllers and admission their view of a running simulation."""

from __future__ import annotations

from functools import cached_property
from typing import TYPE_CHECKING, Any

from scheduler.simulate.rollout.mirror import Mirror

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.simulate.findings import Finding
    from scheduler.simulate.rollout.mirror import JournaledCluster
    from scheduler.simulate.world import World


class ControllerView:
    """A copy of `initial` that is mirrored to the cluster. It is made on first use, which most simulations never reach.

    `initial` stays unchanged, so that both sides of a comparison can start from it.
    """

    def __init__(self, initial: World, cluster: JournaledCluster, adopted: Callable[[Any], Any]) -> None:
        self.initial = initial
        self._cluster, self._adopted = cluster, adopted
        cluster.journal = {}

    @cached_property
    def mirror(self) -> Mirror:
        """The link between the copy and the cluster."""
        return Mirror(self.initial.copy(), self._cluster, self._adopted)

    def world(self) -> World:
        """Return the copy, updated with the cluster's changes."""
        self.mirror.pull()
        return self.mirror.world

    @property
    def latest(self) -> World:
        """The copy if there is one, or else the initial world. Its objects may be outdated."""
        return self.mirror.world if "mirror" in vars(self) else self.initial

    def new_findings(self) -> list[Finding]:
        """Return the findings that controllers and admission have added to the copy."""
        known = set(self.initial.findings)
        return [finding for finding in self.latest.findings if finding not in known]
