"""The nodes of a session, and the plugins and caches that outlive it."""

from __future__ import annotations

from itertools import chain
from typing import TYPE_CHECKING, cast

import msgspec

from scheduler.config.volcano.catalog import LEAST_STRANDED
from scheduler.framework import names
from scheduler.framework.codes import codes_in
from scheduler.framework.cycle import Cycle
from scheduler.framework.interface import BindPlugin, PreBindPlugin, ReservePlugin
from scheduler.framework.runtime.filtering import active_filters
from scheduler.framework.runtime.pre_filter import run_pre_filters
from scheduler.framework.status import PluginError
from scheduler.plugins.registry import IN_TREE
from scheduler.volcano.nodes.cards import Cards
from scheduler.volcano.nodes.columns import NodeColumns
from scheduler.volcano.nodes.fit import Fit, Rejection
from scheduler.volcano.nodes.profile import build_profile
from scheduler.volcano.nodes.scorer import NodeOrderArgs, NodeOrderScorer

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

    import numpy as np
    import numpy.typing as npt

    from scheduler.cache.pods import PodInfo
    from scheduler.config.volcano.types import VolcanoConf
    from scheduler.framework.handle import Handle
    from scheduler.framework.interface import Plugin, ScorePlugin
    from scheduler.framework.runtime.profile import Profile
    from scheduler.volcano.nodes.fit import Rows


class NodePool:
    """A conf's Kubernetes `profile` and score plugins. Raises ValueError for invalid plugin arguments.

    The `companions` of Volcano's plugins become part of the profile.
    """

    def __init__(
        self,
        conf: VolcanoConf,
        handle: Handle,
        name: str,
        former: NodePool | None = None,
        companions: Mapping[str, Plugin] | None = None,
    ) -> None:
        self.state = handle.state
        self.profile: Profile = build_profile(
            conf.plugin("predicates"), handle, name, former.profile if former else None
        )
        nodeorder = conf.plugin("nodeorder")
        try:
            weights = msgspec.convert(dict(nodeorder.arguments) if nodeorder else {}, NodeOrderArgs)
        except msgspec.ValidationError as exc:
            raise ValueError(f"nodeorder: {exc}") from exc
        self.scorer = NodeOrderScorer(weights, handle)
        if nodeorder is not None:
            self.profile.plugins.update(self.scorer.plugins)  # so that their kinds are watched
        self.least_stranded: ScorePlugin | None = None
        if conf.plugin(LEAST_STRANDED) is not None:
            plugin = (former and former.least_stranded) or IN_TREE["LeastStranded"](None, handle)
            self.least_stranded = self.profile.plugins[LEAST_STRANDED] = cast("ScorePlugin", plugin)
        for key, companion in (companions or {}).items():
            self.profile.plugins[key] = companion
            if isinstance(companion, ReservePlugin):
                self.profile.reserve.insert(0, companion)
            if isinstance(companion, PreBindPlugin):
                self.profile.pre_bind.append(companion)
            if isinstance(companion, BindPlugin):
                self.profile.bind.insert(0, companion)
        self.cards = next((plugin for plugin in self.profile.plugins.values() if isinstance(plugin, Cards)), None)
        self._terminating: dict[str, list[PodInfo]] = {}
        self._touched = self.state.pods.follow()
        self._table_version = -1

    def open(self, evicting: Iterable[str] = ()) -> SessionNodes:
        """Return the nodes for a session. `evicting` has the UIDs of pods whose deletion is not visible yet."""
        self._find_terminating()
        victims = list(filter(None, map(self.state.pods.get, evicting)))
        if self.cards is not None:
            self.cards.open([pod.uid for pod in victims])
        return SessionNodes(self, chain(victims, *self._terminating.values()))

    def _find_terminating(self) -> None:
        table = self.state.nodes
        if table.version != self._table_version:
            self._table_version = table.version
            self._terminating.clear()
            self._touched.update(table.rows)
        for name in self._touched:
            if pods := [pod for pod in self.state.pods.on_node(name) if pod.terminating]:
                self._terminating[name] = pods
            else:
                self._terminating.pop(name, None)
        self._touched.clear()


class SessionNodes(NodeColumns):
    """The resource columns of a session, narrowed by the room on shared cards, and the Kubernetes filters."""

    def __init__(self, pool: NodePool, releasing: Iterable[PodInfo]) -> None:
        super().__init__(pool.state, releasing)
        self.profile = pool.profile
        self.scorer = pool.scorer
        self.least_stranded = pool.least_stranded
        self._live = self.table.live[: self.table.size].copy()
        self._cards = pool.cards

    def slots(self, pod: PodInfo) -> npt.NDArray[np.float64]:
        """Return an upper bound on the number of such pods on each node; see `NodeColumns`."""
        slots = super().slots(pod)
        if self._cards is not None and (full := self._cards.full(pod)) is not None:
            slots[full] = 0
        return slots

    def candidates(self, pod: PodInfo, rows: Rows) -> tuple[Rows, bool]:
        """Narrow feasible rows to those where the pod fits now; see `NodeColumns`."""
        if self._cards is None or (delayed := self._cards.delayed(pod)) is None:
            return super().candidates(pod, rows)
        idle, now = super().candidates(pod, rows[~delayed[rows]])
        return (idle, True) if now else (rows, False)

    def fits_idle(self, pod: PodInfo, row: int) -> bool:
        """Return whether the pod fits on a node and its cards now."""
        return super().fits_idle(pod, row) and (self._cards is None or self._cards.fits_now(pod, row))

    def fits_future_idle(self, pod: PodInfo, row: int, freed: Iterable[PodInfo] = ()) -> bool:
        """Return whether the pod fits on a node and its cards once releasing pods and the `freed` ones are gone."""
        if self._cards is None:
            return super().fits_future_idle(pod, row, freed)
        freed = list(freed)
        return super().fits_future_idle(pod, row, freed) and self._cards.fits(pod, row, freed)

    def cycle(self, pod: PodInfo) -> Cycle:
        """Start an attempt to place a pod."""
        return Cycle(pod, self.state, self.profile.name)

    def refusal(self, pod: PodInfo) -> str:
        """Return why no node can ever run a pod, or ""."""
        return "" if self._cards is None else self._cards.refusal(pod)

    def pre_filter(self, cycle: Cycle) -> str | None:
        """Run PreFilter, and return why the pod fits on no node, or None. It must run again after an eviction."""
        cycle.data.clear()  # constant results are cached as the entries that each plugin adds
        if refusal := self.refusal(cycle.pod):
            return refusal
        try:
            outcome = run_pre_filters(self.profile.pre_filter, cycle, self.profile.caches.of(cycle.shape))
        except PluginError as exc:
            return str(exc)
        if outcome.status is not None:
            return f"plugin {outcome.status.plugin} pre-predicates failed {outcome.status.message}"
        cycle.filters = active_filters(self.profile, outcome.skipped)
        return None

    def filter(self, cycle: Cycle) -> list[Rejection]:
        """Run every filter on every node, after `pre_filter`. Resources are left to `insufficient`."""
        cache = self.profile.caches.of(cycle.shape)
        rejections = []
        for plugin in cycle.filters:
            if plugin.name == names.NODE_RESOURCES_FIT:
                continue
            uncached = plugin.per_cycle or plugin.feasible_only
            codes = plugin.filter(cycle, cycle.nodes) if uncached else cache.verdicts(plugin, cycle)
            if codes is not None:
                rejections += [
                    Rejection(plugin.status(cycle, code).by(plugin.name), codes == code) for code in codes_in(codes)
                ]
        return rejections

    def fit(self, *stages: list[Rejection], previous: Fit | None = None) -> Fit:
        """Combine the results of the predicates. Nodes that `previous` rejected stay rejected for the same reasons."""
        return Fit(self._live, stages if previous is None else (*previous.stages, *stages))
