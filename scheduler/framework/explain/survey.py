"""Runs every filter on every node, without stopping at a node's first rejection."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import numpy as np
import numpy.typing as npt

from scheduler.cache.nodes import NodeView
from scheduler.framework.cycle import Cycle
from scheduler.framework.diagnosis import Rejections
from scheduler.framework.per_node import NodeFilterPlugin
from scheduler.framework.runtime.filtering import active_filters, feasible_mask, filter_nodes, raise_for_errors
from scheduler.framework.runtime.pre_filter import EMPTY_OUTCOME, run_pre_filters
from scheduler.framework.status import Code, PluginError, Status, error

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.framework.interface import FilterPlugin
    from scheduler.framework.runtime.profile import Profile

Mask = npt.NDArray[np.bool_]
Rows = npt.NDArray[np.intp]
Codes = npt.NDArray[np.unsignedinteger[Any]]

_MAX_REFINED: Final = 256
"""The most rejected rows that `refine` evaluates."""


class Survey:
    """The verdicts of all filters on all nodes in the current state.

    - `fits`: bool over rows, the feasible nodes.
    - `codes`: codes over rows, for each plugin that rejects any node.
    - `obstacles`: int over rows, the number of plugins that reject the node.
    - `refusal`: the rejection or error that occurred before any node was evaluated.
    - `errors`: the first failure of each plugin's explainer, by plugin name.
    """

    def __init__(self, state: ClusterState, profile: Profile, pod: PodInfo) -> None:
        self.state = state
        self.profile = profile
        self.pod = pod
        self.cycle = Cycle(pod, state, profile.name)
        self.outcome = EMPTY_OUTCOME
        self.refusal: Status | None = None
        self.errors: dict[str, str] = {}
        self.rejections = Rejections(self.cycle)
        self.codes: dict[str, Codes] = {}
        self.plugins: dict[str, FilterPlugin] = {}
        size = self.cycle.nodes.size
        self.live: Mask = state.nodes.live[:size]
        self.fits: Mask = np.zeros(size, np.bool_)
        self.obstacles = np.zeros(size, np.int64)
        try:
            self._run_filters()
        except PluginError as exc:
            self.refusal = error(str(exc))
            self.fits = np.zeros(size, np.bool_)

    def _run_filters(self) -> None:
        cycle, profile = self.cycle, self.profile
        self.outcome = run_pre_filters(profile.pre_filter, cycle)
        cycle.filters = active_filters(profile, self.outcome.skipped)
        if self.outcome.status is not None:
            self.refusal = self.outcome.status
            return
        allowed = self._allowed()
        self.rejections = cycle.rejections = filter_nodes(profile, cycle, cycle.filters, allowed)
        self.fits = feasible_mask(self.rejections) & self.live
        self._count(allowed)
        raise_for_errors(self.rejections, self.rejections.evaluated)

    def _allowed(self) -> Mask | None:
        names = self.outcome.names
        if names is None:
            return None
        allowed = np.zeros(self.cycle.nodes.size, np.bool_)
        rows = self.state.nodes.rows
        allowed[[rows[name] for name in names if name in rows]] = True
        return allowed

    def _count(self, allowed: Mask | None) -> None:
        for plugin, codes in self.rejections.verdicts:
            if codes[self.live].any():
                self._note(plugin.name, plugin, codes)
        if allowed is not None:
            for name in sorted(self.outcome.restricted_by)[:1]:
                self._obstruct(name, self.live & ~allowed)
        for row, status in self.rejections.overrides.items():
            if status.code is not Code.SUCCESS and not self.obstacles[row] and self.live[row]:
                here = np.zeros(len(self.live), np.bool_)
                here[row] = True
                self._obstruct(status.plugin, here)

    def _note(self, name: str, plugin: FilterPlugin | None, codes: Codes) -> None:
        self.codes[name] = codes
        if plugin is not None:
            self.plugins[name] = plugin
        self.obstacles += (codes != 0) & self.live

    def _obstruct(self, name: str, rows: Mask) -> None:
        """Count a plugin as an obstacle on rows where it was not asked as a filter, or said nothing."""
        known = self.codes.get(name)
        more = rows if known is None else rows & (known == 0)
        if not more.any():
            return
        codes = np.zeros(len(rows), np.uint32) if known is None else known.astype(np.uint32)
        codes[more] = np.uint32(2**32 - 1)
        self.codes[name] = codes
        self.obstacles += more

    def refine(self) -> None:
        """Run the filters that normally see only feasible nodes on the nodes with the fewest obstacles too.

        Per-node plugins are skipped, because their behaviour is unknown.
        """
        if self.refusal is not None:
            return
        for plugin in self.cycle.filters:
            if not plugin.feasible_only or isinstance(plugin, NodeFilterPlugin):
                continue
            rows = np.flatnonzero(self.live & (self.obstacles > 0))
            rows = rows[np.argsort(self.obstacles[rows], kind="stable")][:_MAX_REFINED]
            known = self.codes.get(plugin.name)
            if known is not None:
                rows = rows[known[rows] == 0]
            part = plugin.filter(self.cycle, NodeView(self.state.nodes, rows)) if len(rows) else None
            if part is None:
                continue
            self.obstacles[rows] += part != 0
            codes = np.zeros(len(self.live), part.dtype) if known is None else known
            codes[rows] = part
            self.codes[plugin.name] = codes
            self.plugins[plugin.name] = plugin

    @property
    def names(self) -> list[str]:
        """The nodes that take the pod, by name."""
        return sorted(self.state.nodes.name(row) for row in np.flatnonzero(self.fits).tolist())

    def rows(self, plugin: str, *, most: int = 2) -> Rows:
        """Return the rows rejected by this plugin and fewer than `most` others, fewest obstacles first."""
        codes = self.codes.get(plugin)
        if codes is None:
            return np.empty(0, np.intp)
        rows = np.flatnonzero(self.live & (codes != 0) & (self.obstacles <= most))
        return rows[np.argsort(self.obstacles[rows], kind="stable")]

    def others(self, row: int, plugin: str) -> frozenset[str]:
        """Return the other plugins that reject a row."""
        return frozenset(name for name, codes in self.codes.items() if name != plugin and codes[row])

    def statuses(self, row: int) -> list[Status]:
        """Return the status of every plugin that rejects a row."""
        found = []
        for name, codes in self.codes.items():
            code = int(codes[row])
            if not code:
                continue
            plugin = self.plugins.get(name)
            if plugin is not None and code != 2**32 - 1:
                found.append(plugin.status(self.cycle, code).by(name))
            else:
                status = self.rejections.overrides.get(row)
                found.append(status if status is not None else Status(Code.UNSCHEDULABLE_AND_UNRESOLVABLE, (), name))
        return found

    def node_names(self, rows: Sequence[int]) -> list[str]:
        """Return the names of the nodes in rows, sorted."""
        return sorted(self.state.nodes.name(row) for row in rows)
