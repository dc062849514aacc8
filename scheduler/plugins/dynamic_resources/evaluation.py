"""Evaluates a pod's demand on nodes: the filter's codes, the scores, and the allocation for the chosen node."""

from __future__ import annotations

import enum
import time
from functools import partial
from typing import TYPE_CHECKING, Final

import numpy as np
import numpy.typing as npt

from scheduler.api.nodeaffinity import compile_node_selector
from scheduler.cache.nodes import NodeView
from scheduler.concurrency.allowance import is_time_shared, spend
from scheduler.devices.barriers import NODE_FEATURE, field_in_the_way
from scheduler.devices.cel_library import cel_problem, selector_problem
from scheduler.devices.pools import INVALID
from scheduler.devices.requests import AllocationError, UnusablePoolError, alternatives, claim_key
from scheduler.devices.results import allocation_of, preference
from scheduler.devices.search import Search
from scheduler.devices.state import devices_of
from scheduler.devices.unsupported import EXTENDED_REQUEST, FIELDS
from scheduler.framework.status import error, unresolvable
from scheduler.framework.vector.by_value import ByValue
from scheduler.framework.vector.node_match import SelectorMatch
from scheduler.plugins.dynamic_resources import conditions, extended
from scheduler.plugins.dynamic_resources.budget import Budget, SearchTimeoutError

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from scheduler.api.devices import AllocationResult, ResourceClaim
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.devices.node_groups import Int64s, Rows
    from scheduler.devices.plan import Plan
    from scheduler.devices.pools import PoolView
    from scheduler.devices.solver import Pick
    from scheduler.framework.status import Status
    from scheduler.plugins.dynamic_resources.budget import Budgets
    from scheduler.plugins.dynamic_resources.demand import Demand


class Verdict(enum.IntEnum):
    """The filter's codes. Higher ones name an unsupported field, or have a message that belongs to one attempt."""

    FITS = 0
    NO_DEVICES = 1
    INVALID_POOL = 2
    ELSEWHERE = 3
    LEFTOVER = 4
    UNKNOWN_RESOURCE = 5
    ERROR = 6
    TIMEOUT = 7
    NO_CEL_LIBRARY = 8
    UNUSABLE_POOL = 9


_FIELD_CODES: Final = {field: code for code, field in enumerate(FIELDS, 16)}
_OWN_CODES: Final = range(32, 256)
SHORTAGES: Final = (Verdict.NO_DEVICES, Verdict.INVALID_POOL, *_FIELD_CODES.values())
"""The codes of the nodes on which a search ended without the devices."""
_REJECTIONS: Final[dict[int, Status]] = {
    Verdict.NO_DEVICES: unresolvable("cannot allocate all claims"),
    Verdict.INVALID_POOL: unresolvable("invalid resource pools were encountered"),
    Verdict.ELSEWHERE: unresolvable("resourceclaim not available on the node"),
    Verdict.LEFTOVER: unresolvable("cannot schedule extended resource claim"),
    Verdict.UNKNOWN_RESOURCE: unresolvable("cannot fit resource"),
    Verdict.UNUSABLE_POOL: unresolvable("a claim asks for all devices, but a resource pool is incomplete or invalid"),
    **{
        code: unresolvable(f"cannot allocate all claims: a matching device depends on {field.clause}")
        for field, code in _FIELD_CODES.items()
    },
}


class Evaluation:
    """One attempt's results, filled in as nodes are filtered.

    `scores` has the raw score of every row, or is None if no claim has alternatives. `unusable` has the allocated
    claims that alone keep the pod off some node. `unusable_pools` has the pools that a request for all devices met, by
    the rejection's message.
    """

    def __init__(
        self, pod: PodInfo, demand: Demand, state: ClusterState, budgets: Budgets, binding_timeout: float
    ) -> None:
        self.pod = pod
        self.demand = demand
        self.devices = devices_of(state)
        self._budgets = budgets
        self._binding_timeout = binding_timeout
        self._budget: Budget | None = None
        self._failed_rows: dict[int, int] = {}
        self._messages: list[str] = []
        self.unusable_pools: dict[str, PoolView] = {}
        self.unusable: dict[str, ResourceClaim] = {}
        claims = (*demand.unallocated, *(claim for claim, _ in demand.allocated))
        ranked = any(request.first_available for claim in claims for request in claim.spec.devices.requests)
        self.scores: Int64s | None = np.zeros(state.nodes.size, np.int64) if ranked else None

    @property
    def failed(self) -> bool:
        """Whether some node had an error."""
        return bool(self._failed_rows)

    def filter(self, rows: Rows) -> Int64s:
        """Return a `Verdict` for each row."""
        demand = self.demand
        if demand.leftover is not None:
            return np.full(len(rows), Verdict.LEFTOVER, np.int64)
        codes = np.zeros(len(rows), np.int64)
        for classes, positions in self._variants(rows, codes):
            claims = self._claims(classes)
            if problem := self._class_problem(classes):
                codes[positions] = self._code_for(problem, Verdict.UNKNOWN_RESOURCE)
            elif classes and selector_problem(claims, self.devices.class_named):
                codes[positions] = Verdict.NO_CEL_LIBRARY  # Nodes with a device plugin need no selector.
            elif claims:
                codes[positions] = self._search_all(claims, rows[positions])
        for claim, allocation in demand.allocated:
            if claim.status.allocation is None and (lacking := self._lack_feature(allocation, rows)) is not None:
                problem = f"resource claim {claim_key(claim)} allocation requires {NODE_FEATURE} feature on the node"
                codes[lacking & (codes != Verdict.UNKNOWN_RESOURCE)] = self._code_for(problem, Verdict.ELSEWHERE)
        fits = codes == Verdict.FITS
        for claim, allocation in demand.allocated:
            if (excluded := fits & ~self._available(claim, allocation, rows)).any():
                codes[excluded] = Verdict.ELSEWHERE
                self.unusable[claim.metadata.name] = claim
        for code in (Verdict.ERROR, Verdict.TIMEOUT) if codes.max(initial=0) >= Verdict.ERROR else ():
            if (codes == code).any():
                self._failed_rows.setdefault(code, int(rows[(codes == code).argmax()]))
        return codes

    def status(self, code: int) -> Status:
        """Return the status for a code. An error is that of the first node that had one."""
        if code in _REJECTIONS:
            return _REJECTIONS[code]
        if code == Verdict.NO_CEL_LIBRARY:
            return unresolvable(cel_problem())
        if code in _OWN_CODES:
            return unresolvable(self._messages[code - _OWN_CODES.start])
        row = self._failed_rows[code]
        try:
            if code == Verdict.ERROR:
                self.allocate(row)
        except AllocationError as exc:
            return error(str(exc))
        return error(self._timed_out(row))

    def search(self, row: int, budget: Budget, *, explain: bool = False) -> Search:
        """Return a search on one node that has not run yet."""
        claims = self._claims(self.classes_on(row))
        return Search(self.devices, claims, self.devices.nodes.node(row), budget.tick, explain=explain)

    def allocate(self, row: int) -> list[tuple[ResourceClaim, AllocationResult]] | None:
        """Return the new allocations on a node, or None if there are none to be had. Raises AllocationError."""
        search = self.search(row, self._budgets.start(None, self.pod.namespace))
        try:
            if not self._run(search):
                return None
        except SearchTimeoutError:
            raise AllocationError(self._timed_out(row)) from None
        pairs = zip(search.claims, search.picks.by_claim, strict=True)
        return [(claim, allocation_of(claim, picks, search.node.metadata.name)) for claim, picks in pairs]

    def classes_on(self, row: int) -> dict[str, str]:
        """Return the backed resources that a node does not provide through a device plugin."""
        table = self.devices.nodes
        return {
            name: each for name, each in self.demand.backed.items() if not table.allocatable[table.lookup(name), row]
        }

    def _code_for(self, message: str, fallback: Verdict) -> int:
        """Return the code of a rejection with this message, or `fallback` if no code is left."""
        if message not in self._messages:
            if len(self._messages) == len(_OWN_CODES):
                return fallback
            self._messages.append(message)
        return _OWN_CODES[self._messages.index(message)]

    def _class_problem(self, classes: dict[str, str]) -> str:
        for name in classes.values():
            device_class = self.devices.class_named(name)
            if device_class is not None and device_class.spec.extended_resource_request is not None:
                field = EXTENDED_REQUEST
                return f"device class {name} sets {field.name}, which requires the {field.gate} feature"
        return ""

    def _run(self, search: Search) -> bool:
        start = time.monotonic()
        try:
            return search.run()
        finally:
            spend(self.pod.namespace, time.monotonic() - start)

    def _timed_out(self, row: int) -> str:
        return f"node {self.devices.nodes.name(row)}: timed out trying to allocate devices"

    def _claims(self, classes: dict[str, str]) -> list[ResourceClaim]:
        unallocated = self.demand.unallocated
        return [*unallocated, extended.claim_for(self.pod, classes)[0]] if classes else unallocated

    def _variants(self, rows: Rows, codes: Int64s) -> Iterator[tuple[dict[str, str], Rows | slice]]:
        """Split the positions in `rows` by `classes_on`. Reject the nodes that lack a resource without a class."""
        backed, table = self.demand.backed, self.devices.nodes
        if not backed:
            yield {}, slice(None)
            return
        view = NodeView(table, rows)
        for name in extended.device_resources(self.pod.shape):
            for position in () if name in backed else np.flatnonzero(view.allocatable(name) == 0).tolist():
                node = table.objects[rows[position]]
                if node is not None and name not in node.status.allocatable:
                    codes[position] = Verdict.UNKNOWN_RESOURCE
        parts = [np.flatnonzero(codes == Verdict.FITS)]
        for name in backed:
            lacking = view.allocatable(name) == 0
            parts = [half for part in parts for half in (part[lacking[part]], part[~lacking[part]]) if len(half)]
        for part in parts:
            yield self.classes_on(int(rows[part[0]])), part

    def _search_all(self, claims: Sequence[ResourceClaim], rows: Rows) -> Int64s:
        try:
            requests = [
                alternatives(claim, index, self.devices.class_named, self.devices.rules)
                for index, claim in enumerate(claims)
            ]
            plan = self.devices.allocator.plan(claims, requests)
        except AllocationError:
            return np.full(len(rows), Verdict.ERROR, np.int64)
        if self._budget is None and is_time_shared():
            self._budget = self._budgets.start(plan.key, self.pod.namespace)
        try:
            codes, scores = self.devices.groups.gather(plan.key, rows, partial(self._search_one, claims, plan))
            if self.devices.rules.local_pool_errors:
                self._name_pools(codes, rows)
        except SearchTimeoutError:
            return np.full(len(rows), Verdict.TIMEOUT, np.int64)
        if self.scores is not None:
            earlier = sum(
                preference(claim, (result.request for result in allocation.devices.results))
                for claim, allocation in self.demand.allocated
            )
            self.scores[rows] = scores + earlier
        found: Int64s = codes
        return found

    def _name_pools(self, codes: Int64s, rows: Rows) -> None:
        """Give the nodes with an unusable pool a message that names it. The nodes of a group differ in such names."""
        positions = np.flatnonzero(codes == Verdict.UNUSABLE_POOL)
        if not len(positions):
            return
        groups, budget = self.devices.groups.ids(rows), self._budget or self._budgets.start(None, self.pod.namespace)
        for _ in _OWN_CODES:
            own, code = positions[:1], int(Verdict.UNUSABLE_POOL)
            try:
                self.search(int(rows[own[0]]), budget).prepare()
            except UnusablePoolError as exc:
                self.unusable_pools[str(exc)] = exc.view
                code = self._code_for(str(exc), Verdict.UNUSABLE_POOL)
                if (pool := self.devices.inventory.pool(exc.view.id)) is not None and not pool.node:
                    own = positions[groups[positions] == groups[own[0]]]
            except AllocationError:  # An earlier claim has too many devices.
                code = Verdict.ERROR
            except SearchTimeoutError:
                return
            codes[own] = code
            if not len(positions := np.setdiff1d(positions, own, assume_unique=True)):
                return

    def _search_one(self, claims: Sequence[ResourceClaim], plan: Plan, row: int) -> tuple[int, int]:
        """Return a node's verdict and score. If no other pod waits, the node has a time limit of its own."""
        start = time.monotonic()
        key = plan.key if self._budget else (plan.key, row)
        tick = (self._budget or self._budgets.start_node(key)).tick
        node = self.devices.nodes.node(row)
        views = self.devices.inventory.views(node)
        try:
            tick()
            _, outcome = self.devices.allocator.solve(plan, node, views, tick)
            field = None
            if outcome.picks is None and not outcome.error:
                requests = [each.request for each in plan.criteria]
                field = field_in_the_way(requests, node, views, self.devices.usage, self.devices.selectors, tick)
        except UnusablePoolError:
            return Verdict.UNUSABLE_POOL if self.devices.rules.local_pool_errors else Verdict.ERROR, 0
        except AllocationError:
            return Verdict.ERROR, 0
        except SearchTimeoutError:
            self._failed_rows.setdefault(Verdict.TIMEOUT, row)
            self._budgets.timed_out(key, time.monotonic() - start)
            raise
        finally:
            spend(self.pod.namespace, time.monotonic() - start)
        if outcome.error:
            return Verdict.ERROR, 0
        if field is not None:
            return _FIELD_CODES[field], 0
        if outcome.picks is None:
            return Verdict.INVALID_POOL if any(view.state == INVALID for view in views) else Verdict.NO_DEVICES, 0
        return Verdict.FITS, 0 if self.scores is None else _score(claims, outcome.picks)

    def _available(self, claim: ResourceClaim, allocation: AllocationResult, rows: Rows) -> npt.NDArray[np.bool_]:
        """Return a mask of the rows from which an allocated claim can be used."""
        if conditions.has_failed(claim, self._binding_timeout, time.time()):
            return np.zeros(len(rows), np.bool_)
        lacking = self._lack_feature(allocation, rows)
        capable = np.ones(len(rows), np.bool_) if lacking is None else ~lacking
        if allocation.node_selector is None:
            return capable
        selected = SelectorMatch(compile_node_selector(allocation.node_selector))
        return capable & selected.mask(NodeView(self.devices.nodes, rows))

    def _lack_feature(self, allocation: AllocationResult, rows: Rows) -> npt.NDArray[np.bool_] | None:
        """Return a mask of the rows whose kubelet would ignore `skipNodeOperations`, or None if no device has it."""
        if not any(result.skip_node_operations for result in allocation.devices.results):
            return None
        lacks = ByValue(lambda declared: NODE_FEATURE not in declared, np.bool_)
        return lacks.gather(self.devices.nodes.features, rows)


def _score(claims: Sequence[ResourceClaim], picks: Sequence[Pick]) -> int:
    return sum(
        preference(claim, (option.name for option, _ in picks if option.position[0] == index))
        for index, claim in enumerate(claims)
    )
