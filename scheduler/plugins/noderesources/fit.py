"""NodeResourcesFit: reject nodes with insufficient resources, and score nodes by utilization."""

from __future__ import annotations

from itertools import compress
from typing import TYPE_CHECKING, Any, Final

import numpy as np
import numpy.typing as npt

from scheduler.api.kinds import built_in
from scheduler.api.requests import fit_scored_requests
from scheduler.api.resource_names import CPU, EPHEMERAL_STORAGE, MEMORY, is_extended
from scheduler.cache.changes import Change
from scheduler.framework import names
from scheduler.framework.arithmetic import some
from scheduler.framework.interface import (
    EnqueueExtensions,
    FilterPlugin,
    PreFilterPlugin,
    PreScorePlugin,
    ScorePlugin,
)
from scheduler.framework.status import Code, Status, error
from scheduler.framework.vector import device_classes
from scheduler.kernels.formula import formula
from scheduler.plugins.noderesources import device_amounts
from scheduler.plugins.noderesources.hints import FitHints
from scheduler.plugins.noderesources.resource_allocation import (
    Resources,
    ScoredResources,
    is_exact,
    requests_of,
    saturating_add,
)
from scheduler.plugins.noderesources.strategies import COMPILED, OF_ONE, strategy_of

if TYPE_CHECKING:
    from collections.abc import Hashable, Iterable, Sequence

    from scheduler.cache.nodes import NodeTable, NodeView
    from scheduler.cache.objects import ObjectStore
    from scheduler.cache.shapes import PodShape
    from scheduler.config.args.node_resources_fit import NodeResourcesFitArgs
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.events import EventHint
    from scheduler.framework.handle import Handle
    from scheduler.framework.interface import Codes, Scores

NAME: Final = names.NODE_RESOURCES_FIT
TOO_MANY_PODS: Final = "Too many pods"

_PODS: Final = 1
"""The bits of a code: too many pods, unresolvable by preemption, then one for each insufficient resource."""
_UNRESOLVABLE: Final = 2
_FIRST_RESOURCE: Final = 4
_MOST_RESOURCES: Final = 62
_NATIVE: Final = (CPU, MEMORY, EPHEMERAL_STORAGE)


class Need:
    """One checked resource: its index in the node table, the requested amount, and its bit in a filter code.

    If `elsewhere` is set, a DeviceClass backs the resource, and the check is skipped on nodes that have none of it.
    """

    __slots__ = ("_table", "amount", "bit", "elsewhere", "name")

    def __init__(self, table: NodeTable, name: str, amount: int, bit: int) -> None:
        self.name = name
        self._table = table
        self.amount = amount
        self.bit = bit
        self.elsewhere = False

    @property
    def index(self) -> int:
        """The resource's current index in the node table."""
        return self._table.lookup(self.name)

    def free(self, nodes: NodeView) -> npt.NDArray[np.int64]:
        """Return each node's unrequested amount, which is negative if the node is overcommitted."""
        return nodes.allocatable(self.index) - nodes.requested(self.index)

    def insufficient(self, nodes: NodeView) -> npt.NDArray[np.bool_]:
        """Return a mask of the nodes that have too little of the resource."""
        short = self.free(nodes) < self.amount
        return short & (nodes.allocatable(self.index) > 0) if self.elsewhere else short


def at_pod_limit(nodes: NodeView) -> npt.NDArray[np.bool_]:
    """Return a mask of the nodes that take no more pods."""
    return nodes.pod_count >= nodes.allowed_pods


class Needs:
    """The resources to check for a shape, in the order in which shortages are reported.

    Instances with equal keys give equal results.
    """

    __slots__ = (
        *("_amounts", "_classes_version", "_formula", "_resources", "_resources_version", "_statuses"),
        *("dtype", "key", "needs", "scalars"),
    )

    def __init__(self, table: NodeTable, amounts: Sequence[tuple[str, int]]) -> None:
        self.key: Hashable = tuple(amounts)
        self.needs = [
            Need(table, name, amount, _FIRST_RESOURCE << position if position < _MOST_RESOURCES else 0)
            for position, (name, amount) in enumerate(amounts)
        ]
        self._resources = Resources([need.index for need in self.needs])
        self._resources_version = table.resources_version
        self._amounts = np.array([need.amount for need in self.needs], np.int64).reshape(-1, 1)
        self.scalars = [need for need in self.needs if need.name not in _NATIVE]
        self._formula = None
        if not self.scalars:  # no DeviceClass can back a native resource
            self._formula = formula("room", self._resources.indices, [need.amount for need in self.needs])
        self.dtype: np.dtype[Any] = np.min_scalar_type((_FIRST_RESOURCE << len(amounts)) - 1)
        self._classes_version = -1
        self._statuses: dict[int, Status] = {}

    def classes_version(self, objects: ObjectStore) -> int:
        """Sync with the DeviceClasses and return their version, or -1 if none can back a requested resource."""
        if not self.scalars:
            return -1
        version = objects.version(device_classes.KIND)
        if version != self._classes_version:
            for need in self.scalars:
                need.elsewhere = device_classes.is_backed(need.name, objects)
            self._classes_version = version
        return version

    def codes(self, nodes: NodeView) -> Codes | None:
        """Return each node's filter code, with one bit per insufficient resource."""
        table, rows, dtype = nodes.table, nodes.rows, self.dtype
        if self._formula is not None:
            found = self._formula.of(table.columns, nodes.chosen)
            return found if found is not None and some(found) else None
        if self._resources_version != table.resources_version:
            self._resources = Resources([need.index for need in self.needs])
            self._resources_version = table.resources_version
        codes: Codes | None = None
        full = table.pod_count[rows] >= table.allowed_pods[rows]
        if some(full):
            codes = full.astype(dtype)
        allocatable = self._resources.of(nodes, "allocatable")
        lacking = allocatable - self._resources.of(nodes, "requested") < self._amounts
        if not some(lacking):  # the common case
            return codes
        for need, short, there in zip(self.needs, lacking, allocatable, strict=True):
            if need.elsewhere:
                short &= there > 0
            if some(short):
                if codes is None:
                    codes = np.zeros(len(nodes), dtype)
                codes[short] |= dtype.type(need.bit)
                codes[short & (there < need.amount)] |= dtype.type(_UNRESOLVABLE)
        return codes

    def code_at(self, table: NodeTable, row: int) -> int | None:
        """Return the filter code of one node, or None if the sums may have overflowed."""
        if self._formula is not None:
            return self._formula.at(table.columns, row)
        code = _PODS if table.pod_count.item(row) >= table.allowed_pods.item(row) else 0
        for need in self.needs:
            allocatable = table.allocatable.item(need.index, row)
            requested = table.requested.item(need.index, row)
            if not is_exact(requested):
                return None
            if allocatable - requested < need.amount:
                if need.elsewhere and not allocatable > 0:
                    continue
                code |= need.bit if allocatable >= need.amount else need.bit | _UNRESOLVABLE
        return code

    def status(self, code: int) -> Status:
        """Return the status for a code."""
        known = self._statuses.get(code)
        if known is None:
            lacking = (need for need in self.needs if code & need.bit)
            known = self._statuses[code] = _shortage(lacking, full=code & _PODS, unresolvable=code & _UNRESOLVABLE)
        return known


class _ManyNeeds(Needs):
    """More resources than a code has bits. A code is then the number of a distinct combination of shortages."""

    __slots__ = ("_numbers",)

    def __init__(self, table: NodeTable, amounts: Sequence[tuple[str, int]]) -> None:
        super().__init__(table, amounts)
        self.key = object()  # the numbering is private, so cached codes cannot be shared with other shapes
        self.dtype = np.dtype(np.uint32)
        self._numbers: dict[bytes, int] = {}

    def codes(self, nodes: NodeView) -> Codes:
        """Return the number of each node's combination of shortages, 0 where the pod fits."""
        flags = np.zeros((2 + len(self.needs), len(nodes)), np.bool_)  # in the order of the bits of a plain code
        flags[0] = at_pod_limit(nodes)
        for need, short in zip(self.needs, flags[2:], strict=True):
            short[:] = need.insufficient(nodes)
            flags[1] |= short & (nodes.allocatable(need.index) < need.amount)
        return np.fromiter(map(self._number, np.packbits(flags, axis=0).T), self.dtype, len(nodes))

    def code_at(self, table: NodeTable, row: int) -> None:
        """Return None, so that the caller uses `codes`."""
        del table, row

    def _number(self, packed: Codes) -> int:
        key = packed.tobytes()
        number = self._numbers.get(key)
        if number is None:
            number = self._numbers[key] = len(self._numbers) + 1 if some(packed) else 0
            full, unresolvable, *short = np.unpackbits(packed).tolist()
            self._statuses[number] = _shortage(compress(self.needs, short), full=full, unresolvable=unresolvable)
        return number


def _shortage(lacking: Iterable[Need], *, full: int, unresolvable: int) -> Status:
    reasons = [TOO_MANY_PODS] if full else []
    reasons += [f"Insufficient {need.name}" for need in lacking]
    return Status(Code.UNSCHEDULABLE_AND_UNRESOLVABLE if unresolvable else Code.UNSCHEDULABLE, tuple(reasons))


class Fit(PreFilterPlugin, FilterPlugin, PreScorePlugin, ScorePlugin, EnqueueExtensions):
    """Source: pkg/scheduler/framework/plugins/noderesources/fit.go."""

    name = NAME
    watches = built_in("DeviceClass", optional=True)
    explainer_path = "scheduler.plugins.noderesources.explain:FitExplainer"
    sees_labels = False
    hints_see_labels = False
    depends = Change.ALLOCATABLE | Change.REQUESTED
    bounded = True

    def __init__(self, args: NodeResourcesFitArgs, objects: ObjectStore) -> None:
        self._ignored = frozenset(args.ignored_resources)
        self._ignored_groups = frozenset(args.ignored_resource_groups)
        self._strategy = strategy_of(args.scoring_strategy)
        self._strategy_of_one = OF_ONE.get(self._strategy)
        self._resources = args.scoring_strategy.resources
        self.watches = device_amounts.watches(self._resources) or self.watches
        self._hints = FitHints(objects)
        self._memo = f"{NAME}:{args!r}"
        self._score_memo = f"{NAME}/scored:{args!r}"

    def pre_filter(self, cycle: Cycle) -> Status | None:
        """Compute the pod's requests. Filter fails unless this has run."""
        cycle.data[NAME] = self._needs(cycle)
        return None

    def pre_filter_is_constant(self, cycle: Cycle) -> bool:
        """Return True: the result depends only on the shape."""
        del cycle
        return True

    def filter(self, cycle: Cycle, nodes: NodeView) -> Codes | None:
        """Return each node's filter code, with one bit per insufficient resource."""
        needs: Needs | None = cycle.data.get(NAME)
        if needs is None:
            return np.ones(len(nodes), np.uint8)
        needs.classes_version(cycle.state.objects)
        return needs.codes(nodes)

    def filter_key(self, cycle: Cycle) -> Hashable:
        """Key the cache by the checked requests and whether PreFilter ran."""
        return self._needs(cycle).key, NAME in cycle.data

    def code_at(self, cycle: Cycle, row: int) -> int | None:
        """Return the filter code of one node, or None if the sums may have overflowed."""
        needs: Needs | None = cycle.data.get(NAME)
        if needs is None:
            return None
        needs.classes_version(cycle.state.objects)
        return needs.code_at(cycle.state.nodes, row)

    def status(self, cycle: Cycle, code: int) -> Status:
        """Return a status that lists every insufficient resource, starting with the pod count."""
        if self.can_fail(cycle):
            return error(f'error reading "PreFilter{NAME}" from cycleState: not found')
        return self._needs(cycle).status(code)

    def can_fail(self, cycle: Cycle) -> bool:
        """Return True only if PreFilter did not run."""
        return NAME not in cycle.data

    def epoch(self, cycle: Cycle) -> Hashable:
        """Return the version of the DeviceClasses if one could back a request, and that of the scored devices."""
        classes, scored = self._needs(cycle).classes_version(cycle.state.objects), self._scored(cycle)
        return (classes, device_amounts.epoch(scored, cycle.state)) if scored.extended else classes

    def epoch_is_constant(self, cycle: Cycle) -> bool:
        """Return True unless a DeviceClass could back a requested resource."""
        return not self._needs(cycle).scalars and not self._scored(cycle).extended

    def pre_score(self, cycle: Cycle, feasible: NodeView) -> None:
        """Do nothing: there is no state to prepare, and no pod is skipped."""
        del cycle, feasible

    def pre_score_is_constant(self, cycle: Cycle) -> bool:
        """Return True: the result depends only on the shape."""
        del cycle
        return True

    def score(self, cycle: Cycle, nodes: NodeView) -> Scores:
        """Score nodes with the configured strategy, using defaults for missing CPU and memory requests."""
        scored = self._scored(cycle)
        if scored.extended and device_amounts.backed(scored, cycle.state):
            used, allocatable = device_amounts.with_devices(scored, cycle.state, nodes, scored.nonzero_requested(nodes))
            return self._strategy(saturating_add(used, scored.amounts), allocatable, scored.weights)
        compiled = scored.compiled(nodes)
        if compiled is not None:
            return compiled
        requested = saturating_add(scored.nonzero_requested(nodes), scored.amounts)
        return self._strategy(requested, scored.allocatable(nodes), scored.weights)

    def score_key(self, cycle: Cycle) -> Hashable:
        """Key the cache by the scored requests."""
        return self._scored(cycle).key

    def score_at(self, cycle: Cycle, row: int) -> int | None:
        """Return the score of one node, or None if the strategy has no scalar form or devices are scored."""
        scored = self._scored(cycle)
        if self._strategy_of_one is None or (scored.extended and device_amounts.backed(scored, cycle.state)):
            return None
        compiled = scored.compiled_at(cycle.state.nodes, row)
        if compiled is not None:
            return compiled
        amounts = scored.of_one(cycle.state.nodes, row)
        return None if amounts is None else self._strategy_of_one(*amounts, scored.plain_weights)

    def events_to_register(self) -> Sequence[EventHint]:
        """Register for pod deletions and scale-downs (the pod's own too), new or larger nodes, and DeviceClasses."""
        return self._hints.events()

    def _scored(self, cycle: Cycle) -> ScoredResources:
        memo = cycle.shape.common
        scored: ScoredResources | None = memo.get(self._score_memo)
        if scored is None:
            requests = fit_scored_requests(cycle.shape.pod, cycle.state.release)
            scored = memo[self._score_memo] = ScoredResources(
                cycle.state.nodes, self._resources, requests, nonzero=True, formula=COMPILED.get(self._strategy)
            )
        return scored

    def _needs(self, cycle: Cycle) -> Needs:
        memo = cycle.shape.common
        known: Needs | None = memo.get(self._memo)
        if known is None:
            amounts = self._checked(cycle.shape)
            kind = Needs if len(amounts) <= _MOST_RESOURCES else _ManyNeeds
            known = memo[self._memo] = kind(cycle.state.nodes, amounts)
        return known

    def _checked(self, shape: PodShape) -> list[tuple[str, int]]:
        """Return the requests that are not ignored, starting with CPU, memory and ephemeral storage."""
        requests = requests_of(shape)
        native = [(name, requests[name]) for name in _NATIVE if requests.get(name)]
        scalars = sorted((name, amount) for name, amount in requests.items() if amount and name not in _NATIVE)
        return native + [(name, amount) for name, amount in scalars if not self._is_ignored(name)]

    def _is_ignored(self, name: str) -> bool:
        if not is_extended(name):
            return False
        return name in self._ignored or name.split("/", 1)[0] in self._ignored_groups


def make(args: NodeResourcesFitArgs, handle: Handle) -> Fit:
    """Create the plugin. Raises ValueError for an unknown scoring strategy."""
    return Fit(args, handle.state.objects)
