"""How pods that stay in a topology domain affect the affinity and spread of a group's planned members.

The results are those of InterPodAffinity and PodTopologySpread for each member, with the earlier members in place.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np
import numpy.typing as npt

from scheduler.cache.labels import ABSENT
from scheduler.framework.cycle import Cycle
from scheduler.framework.runtime.filtering import competing_nominations
from scheduler.plugins.interpodaffinity.terms import all_match, any_matches, resolve

if TYPE_CHECKING:
    from collections.abc import Hashable, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.cache.shapes import LabelClass
    from scheduler.cache.state import ClusterState
    from scheduler.cache.terms import PodTerm
    from scheduler.framework.group_points import Assignment
    from scheduler.plugins.podtopologyspread.counts import CountedConstraint
    from scheduler.plugins.podtopologyspread.plugin import PodTopologySpread


def _domain(state: ClusterState, key: str, node: str) -> int:
    return int(state.nodes.labels(key).ids[state.nodes.rows[node]])


def founders(state: ClusterState, assignments: Sequence[Assignment]) -> list[tuple[list[PodTerm], Assignment]]:
    """Return the members whose required affinity no earlier member counts for, each with its resolved terms.

    Only these can pass as the first pod of their kind, and the other members do not matter to their affinity.
    """
    found, seen = [], set()
    for index, (cycle, _) in enumerate(assignments):
        if not (required := cycle.shape.terms.required) or required in seen:
            continue
        seen.add(required)
        terms = [resolve(term, state.namespaces) for term in required]
        if not any(
            all_match(terms, earlier.pod.namespace, earlier.shape.labels)
            and any(_domain(state, term.topology_key, node) != ABSENT for term in terms)
            for earlier, node in assignments[:index]
        ):
            found.append((terms, assignments[index]))
    return found


class AntiAffinityCheck:
    """Finds the pods that a member's required anti-affinity excludes, or whose own excludes a member."""

    def __init__(self, state: ClusterState, assignments: Sequence[Assignment]) -> None:
        self._state, self._assignments = state, assignments
        self._terms: dict[str, dict[int, set[PodTerm]]] = {}
        """The members' resolved terms, by topology key and domain."""
        self._members: dict[str, dict[int, set[LabelClass]]] = {}
        """The members' labels, by the topology keys that were asked for and by domain."""
        self._excludes: dict[tuple[PodTerm, int], bool] = {}
        resolved: dict[PodTerm, PodTerm] = {}
        for cycle, node in assignments:
            for term in cycle.shape.terms.required_anti:
                if term not in resolved:
                    resolved[term] = resolve(term, state.namespaces)
                if (domain := _domain(state, term.topology_key, node)) != ABSENT:
                    self._terms.setdefault(term.topology_key, {}).setdefault(domain, set()).add(resolved[term])

    def __call__(self, pods: Sequence[PodInfo]) -> bool:
        """Return whether none of the assigned pods is in conflict with a member."""
        return not any(map(self._conflicts, pods))

    def _conflicts(self, pod: PodInfo) -> bool:
        for key, by_domain in self._terms.items():
            terms = by_domain.get(_domain(self._state, key, pod.node_name), ())
            if any_matches(terms, pod.namespace, pod.shape.labels):
                return True
        return any(self._excludes_member(term, pod.node_name) for term in pod.shape.terms.required_anti)

    def _excludes_member(self, term: PodTerm, node: str) -> bool:
        domain = _domain(self._state, term.topology_key, node)
        if (term, domain) not in self._excludes:
            namespaces = self._state.namespaces
            self._excludes[term, domain] = domain != ABSENT and any(
                term.matches(member.namespace, namespaces.get(member.namespace, {}), member.labels)
                for member in self._members_by(term.topology_key).get(domain, ())
            )
        return self._excludes[term, domain]

    def _members_by(self, key: str) -> dict[int, set[LabelClass]]:
        if key not in self._members:
            by_domain = self._members[key] = {}
            for cycle, node in self._assignments:
                by_domain.setdefault(_domain(self._state, key, node), set()).add(cycle.shape.label_class)
        return self._members[key]


class SpreadCheck:
    """Checks the members' DoNotSchedule constraints. It is false if they have none."""

    def __init__(self, state: ClusterState, plugin: PodTopologySpread, assignments: Sequence[Assignment]) -> None:
        shared: dict[Hashable, _Skew] = {}
        for index, (old, node) in enumerate(assignments):
            cycle = Cycle(old.pod, state, old.profile_name)
            plugin.pre_filter(cycle)
            if (counts := plugin.counted(cycle)) is None:
                continue
            counts.refresh(state.nodes)
            nominated = competing_nominations(cycle, node)
            for item in counts.items:
                mask = item.inclusion.mask
                key = item.constraint, None if mask is None else mask.tobytes()
                if key not in shared:
                    shared[key] = _Skew(state, item, assignments)
                shared[key].add(index, state.nodes.rows[node], nominated, self_match=item.self_match)
        self._skews = list(shared.values())

    def __bool__(self) -> bool:
        return bool(self._skews)

    def __call__(self, pods: Sequence[PodInfo]) -> bool:
        """Return whether every member keeps its constraints in the current state, to which these pods were added."""
        return all(skew.holds(domain) for skew in self._skews for domain in skew.domains_of(pods))


class _Skew:
    """One constraint over one set of nodes. An added pod can raise the skew only in its own domain."""

    def __init__(self, state: ClusterState, item: CountedConstraint, assignments: Sequence[Assignment]) -> None:
        self._table, self._item = state.nodes, item
        rows = ((index, cycle.pod, state.nodes.rows[node]) for index, (cycle, node) in enumerate(assignments))
        counted = [(index, item.column.ids[row]) for index, pod, row in rows if self._counts(pod, row)]
        self._positions, self._domains = np.array(counted, np.intp).reshape(-1, 2).T
        """The position in the group and the domain of each member that the constraint counts."""
        self._subjects: dict[int, list[tuple[int, int, int]]] = {}
        self._arrays: dict[int, npt.NDArray[np.int64]] = {}

    def add(self, position: int, row: int, nominated: Sequence[PodInfo], *, self_match: bool) -> None:
        """Note a member that has the constraint, with the pods that are nominated to its node. Call it in order."""
        item = self._item
        rivals = sum(
            pod.namespace == item.namespace and item.constraint.selector.matches(pod.shape.labels) for pod in nominated
        )
        subject = position, rivals if self._includes(row) else 0, item.constraint.max_skew - self_match
        self._subjects.setdefault(int(item.column.ids[row]), []).append(subject)

    def domains_of(self, pods: Sequence[PodInfo]) -> set[int]:
        """Return the domains in which the constraint both counts one of these pods and applies to a member."""
        ids = self._item.column.ids
        return {int(ids[pod.row]) for pod in pods if self._counts(pod, pod.row)} & self._subjects.keys()

    def holds(self, domain: int) -> bool:
        """Return whether each member in a domain keeps maxSkew when its turn comes."""
        item = self._item
        if domain not in self._arrays:
            self._arrays[domain] = np.array(self._subjects[domain], np.int64).T
        positions, rivals, allowed = self._arrays[domain]
        sums, eligible = item.sums(self._table.size), item.domains()
        # counts[k, d] is the count of domain d that the k-th member in `domain` sees.
        seen_from, shape = positions.searchsorted(self._positions, "right"), (len(positions) + 1, len(sums))
        added = np.bincount(seen_from * len(sums) + self._domains, minlength=shape[0] * shape[1]).reshape(shape)
        counts = added[:-1].cumsum(axis=0) + sums
        counts[:, domain] += rivals
        least = 0 if len(eligible) < item.constraint.min_domains else counts[:, eligible].min(1)
        return bool((counts[:, domain] - least <= allowed).all())

    def _includes(self, row: int) -> bool:
        mask = self._item.inclusion.mask
        return mask is None or bool(mask[row])

    def _counts(self, pod: PodInfo, row: int) -> bool:
        return not pod.terminating and self._item.counter.matches(pod.shape.label_class) and self._includes(row)
