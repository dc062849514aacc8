"""The tree of HyperNodes over the rows of the node table. Source: volcano pkg/scheduler/api/hyper_node_info.go."""

from __future__ import annotations

from collections import defaultdict
from typing import TYPE_CHECKING, Any, Final

import numpy as np
import numpy.typing as npt

from scheduler.framework.explain.wording import listed

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Mapping

    from scheduler.api.hypernodes import HyperNodeSpec
    from scheduler.cache.nodes import NodeTable
    from scheduler.volcano.nodes.fit import Mask
    from scheduler.volcano.topology.members import NodeMembers

Domains = npt.NDArray[np.intp]
ROOT: Final = 0
"""The domain of all nodes, one tier above the highest HyperNode."""
NO_DOMAIN: Final = -1


class Tree:
    """The root and the HyperNodes as domains, numbered so that `domain` and its descendants end at `ends[domain]`.

    Invalid selectors and links are left out, and described in `faults`. Nodes that belong to the same HyperNodes form
    a cell, which keeps sums over domains short.
    """

    def __init__(self, specs: Mapping[str, HyperNodeSpec], table: NodeTable, members: NodeMembers) -> None:
        self.faults: list[str] = []
        self.names, self.parents = _preorder(self._parents(specs))
        top = max((spec.tier for spec in specs.values()), default=0) + 1
        self.tiers = np.array([top, *(specs[name].tier for name in self.names[1:])])
        self.tier_names = {specs[name].tier_name: specs[name].tier for name in sorted(specs) if specs[name].tier_name}
        self.ends = np.arange(1, len(self.names) + 1)
        for domain in reversed(range(1, len(self.names))):
            self.ends[self.parents[domain]] = max(self.ends[self.parents[domain]], self.ends[domain])
        self._table = table
        self.cells, self._cell_domains = self._divide(specs, members)
        pairs = [(cell, domain) for cell, domains in enumerate(self._cell_domains) for domain in domains]
        self._pair_cells, self._pair_domains = np.array(pairs, np.intp).reshape(-1, 2).T
        self.sizes = self.total(np.ones(table.size))
        self.by_tier = {tier: self._domains_at(tier) for tier in np.unique(self.tiers).tolist()}
        """For each tier in ascending order, the domain of each cell, or NO_DOMAIN."""
        self.leaves: Domains = next(iter(self.by_tier.values()))[self.cells]
        """Each row's domain in the lowest tier, or NO_DOMAIN."""
        self._node_names: dict[int, frozenset[str]] = {}

    def total(self, column: npt.NDArray[Any]) -> npt.NDArray[Any]:
        """Return each domain's sum of a value per row."""
        by_cell = np.bincount(self.cells, column, len(self._cell_domains))
        return np.bincount(self._pair_domains, by_cell[self._pair_cells], len(self.names))

    def mask(self, domain: int) -> Mask:
        """Return the rows of a domain's nodes."""
        cells = np.zeros(len(self._cell_domains), np.bool_)
        cells[self._pair_cells[self._pair_domains == domain]] = True
        return cells[self.cells]

    def node_names(self, domain: int) -> frozenset[str]:
        """Return the names of a domain's nodes."""
        if domain not in self._node_names:
            self._node_names[domain] = frozenset(map(self._table.name, self.mask(domain).nonzero()[0].tolist()))
        return self._node_names[domain]

    def lineage(self, domain: int) -> Iterator[int]:
        """Yield a domain and its ancestors, upwards."""
        while domain != NO_DOMAIN:
            yield domain
            domain = self.parents[domain]

    def contains(self, outer: int, inner: int) -> bool:
        """Return whether `inner` is `outer` or below it."""
        return bool(outer <= inner < self.ends[outer])

    def are_disjoint(self, domains: Domains) -> bool:
        """Return whether no node belongs to two of the domains."""
        cells = self._pair_cells[np.isin(self._pair_domains, domains)]
        return len(np.unique(cells)) == len(cells)

    def join(self, left: int, right: int) -> int:
        """Return the lowest common ancestor, or the other domain if one is NO_DOMAIN."""
        if NO_DOMAIN in (left, right):
            return max(left, right)
        return next(domain for domain in self.lineage(left) if self.contains(domain, right))

    def around(self, nodes: Iterable[str]) -> int:
        """Return the lowest domain that has all of these nodes that exist, or NO_DOMAIN if none does."""
        rows = self._table.rows
        cells = {self.cells.item(rows[name]) for name in nodes if name in rows}
        common = set.intersection(*(self._cell_domains[cell] for cell in cells)) if cells else ()
        return min(common, key=lambda domain: (self.tiers[domain], -domain), default=NO_DOMAIN)

    def _parents(self, specs: Mapping[str, HyperNodeSpec]) -> dict[str, str]:
        """Return each HyperNode's parent, which is "" if it has none, has several, or is part of a cycle."""
        claims: defaultdict[str, set[str]] = defaultdict(set)
        for name in sorted(specs):
            for member in specs[name].members:
                if member.type != "HyperNode":
                    continue
                if member.selector.exact_match is None:
                    self.faults.append(f"{name}: only exactMatch can select a HyperNode")
                elif (child := member.selector.exact_match.name) in specs:
                    claims[child].add(name)
                else:
                    self.faults.append(f"{name}: its member {child} does not exist")
        parents = dict.fromkeys(sorted(specs), "")
        for child, names in sorted(claims.items()):
            if len(names) == 1:
                parents[child] = names.pop()
            else:
                self.faults.append(f"{child} has several parents: {listed(sorted(names))}")
        for cycle in list(_cycles(parents)):
            self.faults.append(f"there is a cycle through {listed(sorted(cycle))}")
            parents.update(dict.fromkeys(cycle, ""))
        return parents

    def _divide(self, specs: Mapping[str, HyperNodeSpec], members: NodeMembers) -> tuple[Domains, list[set[int]]]:
        """Return each row's cell, and each cell's domains. Cell 0 has the rows without a node."""
        owners: dict[int, tuple[int, ...]] = dict.fromkeys(self._table.rows.values(), (ROOT,))
        for domain, name in enumerate(self.names[1:], 1):
            rows: set[int] = set()
            for member in specs[name].members:
                try:
                    rows.update(members.rows(member.selector) if member.type == "Node" else ())
                except ValueError as exc:
                    self.faults.append(f"{name}: {exc}")
            owners.update({row: (*owners[row], domain) for row in rows})
        numbers: dict[tuple[int, ...], int] = {(): 0}
        cells = np.zeros(self._table.size, np.intp)
        cells[list(owners)] = [numbers.setdefault(key, len(numbers)) for key in owners.values()]
        return cells, [{above for domain in key for above in self.lineage(domain)} for key in numbers]

    def _domains_at(self, tier: int) -> Domains:
        found = np.full(len(self._cell_domains), NO_DOMAIN, np.intp)
        chosen = self.tiers[self._pair_domains] == tier
        np.maximum.at(found, self._pair_cells[chosen], self._pair_domains[chosen])
        return found


def _cycles(parents: Mapping[str, str]) -> Iterator[list[str]]:
    seen = {""}
    for start in parents:
        path, name = [], start
        while name not in seen:
            seen.add(name)
            path.append(name)
            name = parents[name]
        if name in path:
            yield path[path.index(name) :]


def _preorder(parents: Mapping[str, str]) -> tuple[list[str], list[int]]:
    """Return the names in depth-first order after the root's, which is "", and the position of each one's parent."""
    children: defaultdict[str, list[str]] = defaultdict(list)
    for name, parent in parents.items():
        children[parent].append(name)
    names: list[str] = []
    positions: list[int] = []
    stack = [("", NO_DOMAIN)]
    while stack:
        name, position = stack.pop()
        stack += [(child, len(names)) for child in reversed(children[name])]
        names.append(name)
        positions.append(position)
    return names, positions
