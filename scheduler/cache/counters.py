"""Incremental pod counts for affinity and topology spread.

kube-scheduler scans all pods in each cycle. Here each selector and each affinity term has a counter
(`cache/pod_counts.py`), which is updated when a matching pod comes or goes.
"""

from __future__ import annotations

import weakref
from typing import TYPE_CHECKING, Final

from scheduler.cache.pod_counts import DomainTally, PodCounter
from scheduler.cache.selector_index import Found, SelectorIndex
from scheduler.cache.terms import NO_TERMS

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable, Iterable, Mapping

    from scheduler.api.selectors import Label
    from scheduler.cache.nodes import NodeTable
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.shapes import LabelClass
    from scheduler.cache.terms import PodTerm, PodTerms


class MatchCounter(PodCounter):
    """Counts pods whose namespace and labels match a rule. Terminating pods count only if `terminating` is set.

    `label`, if given, is a label that every matching pod has.
    """

    __slots__ = ("label", "matches", "terminating")

    def __init__(self, matches: Callable[[LabelClass], bool], label: Label | None, *, terminating: bool) -> None:
        super().__init__()
        self.matches = matches
        self.label = label
        self.terminating = terminating


class HeldTerm:
    """An affinity term of existing pods, with its weight if preferred, and a count of those pods per node."""

    __slots__ = ("counter", "tally", "term", "weight")

    def __init__(self, term: PodTerm, weight: int) -> None:
        self.term = term
        self.weight = weight
        self.counter = PodCounter()
        self.tally: DomainTally | None = None


_FEW: Final = 64
"""The size above which unused terms and counters are pruned."""

REQUIRED: Final = "required"
REQUIRED_ANTI: Final = "requiredAnti"
PREFERRED: Final = "preferred"


class Counters:
    """Maintains all counters.

    Match counters are created on demand and live while referenced. Held terms come from the assigned pods.
    """

    def __init__(self, table: NodeTable) -> None:
        self._table = table
        self._class_counts: dict[LabelClass, tuple[dict[int, int], dict[int, int]]] = {}
        """Non-terminating and terminating pod counts by class and row, so that a new counter needs no pod scan."""
        self._by_key: dict[str, dict[str, dict[LabelClass, None]]] = {}
        """The current classes by label key and value, for the keys that were queried."""
        self._match: weakref.WeakValueDictionary[Hashable, MatchCounter] = weakref.WeakValueDictionary()
        self._made: SelectorIndex[weakref.ref[MatchCounter], LabelClass] = SelectorIndex(_counts, _label)
        self.held: dict[str, dict[tuple[PodTerm, int], HeldTerm]] = {
            REQUIRED: {},
            REQUIRED_ANTI: {},
            PREFERRED: {},
        }
        self._terms: dict[str, SelectorIndex[HeldTerm, LabelClass]] = {
            kind: SelectorIndex(self._concerns, _label_of_term) for kind in self.held
        }
        self._prune_at = _FEW
        self.namespace_labels: Mapping[str, Mapping[str, str]] = {}
        self.namespaces_version = 0

    def match(
        self,
        key: Hashable,
        matches: Callable[[LabelClass], bool],
        *,
        terminating: bool,
        label: Label | None = None,
    ) -> MatchCounter:
        """Return the counter for the rule `matches`. All matching pods must have `label`, if it is given.

        Equal keys must mean equal rules.
        """
        full_key = (key, terminating)
        counter = self._match.get(full_key)
        if counter is None:
            counter = MatchCounter(matches, label, terminating=terminating)
            existing: dict[int, int] = {}
            for label_class in self._class_counts if label is None else self._having(*label):
                if matches(label_class):
                    staying, ending = self._class_counts[label_class]
                    for row, pods in (*staying.items(), *(ending.items() if terminating else ())):
                        existing[row] = existing.get(row, 0) + pods
            counter.begin(existing, self._table.size)
            self._match[full_key] = counter
            if len(self._made.items) >= max(_FEW, 2 * len(self._match)):
                self._made.renew([made for made in self._made.items if made() is not None])
            self._made.add(weakref.ref(counter))
        return counter

    def tally(self, counter: PodCounter, topology_key: str) -> DomainTally:
        """Return the shared, unmasked tally of a counter for a topology key. It lives while referenced."""
        tally = counter.tallies.get(topology_key)
        if tally is None:
            tally = counter.tallies[topology_key] = DomainTally(counter, self._table.labels(topology_key))
        return tally

    def tally_of(self, held: HeldTerm) -> DomainTally:
        """Return the tally of the pods that have a term, by the term's topology key."""
        if held.tally is None:
            held.tally = DomainTally(held.counter, self._table.labels(held.term.topology_key))
        return held.tally

    def count(self, pod: PodInfo, row: int, sign: int) -> None:
        """Add (sign 1) or remove (-1) a pod on a row."""
        label_class = pod.shape.label_class
        self._note(label_class, row, sign, terminating=pod.terminating)
        counters = label_class.counters.of(self._made, label_class)
        if counters:
            self._add(counters, row, sign, terminating=pod.terminating)
        if pod.shape.terms is not NO_TERMS:  # most pods have none
            self._count_terms(pod.shape.terms, row, sign)

    def recount(self, old: PodInfo, new: PodInfo, row: int) -> None:
        """Update a pod whose labels or terms changed. Its `terminating` flag must be unchanged."""
        before, after = old.shape.label_class, new.shape.label_class
        if before is not after:
            self._note(before, row, -1, terminating=old.terminating)
            self._note(after, row, 1, terminating=new.terminating)
            left, joined = before.counters.of(self._made, before), after.counters.of(self._made, after)
            if left or joined:
                self._add([made for made in left if made not in joined], row, -1, terminating=old.terminating)
                self._add([made for made in joined if made not in left], row, 1, terminating=new.terminating)
        if old.shape.terms != new.shape.terms:
            self._count_terms(old.shape.terms, row, -1)
            self._count_terms(new.shape.terms, row, 1)

    def _add(self, counters: list[weakref.ref[MatchCounter]], row: int, sign: int, *, terminating: bool) -> None:
        for made in counters:
            counter = made()
            if counter is not None and (counter.terminating or not terminating):
                counter.add(row, sign)

    def _count_terms(self, terms: PodTerms, row: int, sign: int) -> None:
        for term in terms.required:
            self._hold(REQUIRED, term, 1).counter.add(row, sign)
        for term in terms.required_anti:
            self._hold(REQUIRED_ANTI, term, 1).counter.add(row, sign)
        for term, weight in terms.preferred:
            self._hold(PREFERRED, term, weight).counter.add(row, sign)

    def _note(self, label_class: LabelClass, row: int, sign: int, *, terminating: bool) -> None:
        existing = self._class_counts.get(label_class)
        if existing is None:
            existing = self._class_counts[label_class] = ({}, {})
            for key, by_value in self._by_key.items():
                _enter(by_value, label_class, key)
        rows = existing[terminating]
        pods = rows.get(row, 0) + sign
        if pods:
            rows[row] = pods
            return
        del rows[row]
        if not existing[0] and not existing[1]:
            self._leave(label_class)

    def _leave(self, label_class: LabelClass) -> None:
        """Remove a class that has no pods left."""
        del self._class_counts[label_class]
        for key, by_value in self._by_key.items():
            value = label_class.labels.get(key)
            if value is not None:
                del by_value[value][label_class]
                if not by_value[value]:
                    del by_value[value]

    def _having(self, key: str, value: str) -> Iterable[LabelClass]:
        """Return the current classes with this label."""
        by_value = self._by_key.get(key)
        if by_value is None:
            if len(self._by_key) >= _FEW:
                self._by_key = {name: values for name, values in self._by_key.items() if values}
            by_value = self._by_key[key] = {}
            for label_class in self._class_counts:
                _enter(by_value, label_class, key)
        return by_value.get(value, ())

    def _hold(self, kind: str, term: PodTerm, weight: int) -> HeldTerm:
        terms = self.held[kind]
        held = terms.get((term, weight))
        if held is None:
            if len(terms) >= self._prune_at:
                for key in [key for key, old in terms.items() if not old.counter.total]:
                    del terms[key]
                self._terms[kind].renew(list(terms.values()))
                self._prune_at = max(_FEW, 2 * len(terms))
            held = terms[term, weight] = HeldTerm(term, weight)
            self._terms[kind].add(held)
        return held

    def held_matching(self, kind: str, label_class: LabelClass) -> list[HeldTerm]:
        """Return the existing pods' terms of one kind that match a label class."""
        found = label_class.held.get(kind)
        if found is None:
            found = label_class.held[kind] = Found()
        matching = found.of(self._terms[kind], label_class, self.namespaces_version)
        return [held for held in matching if held.counter.total]

    def _concerns(self, held: HeldTerm, label_class: LabelClass) -> bool:
        labels = self.namespace_labels.get(label_class.namespace, {})
        return held.term.matches(label_class.namespace, labels, label_class.labels)

    def snapshot(self) -> dict[Hashable, dict[int, int]]:
        """All counts that aren't zero, for comparison with a count from scratch."""
        counters: dict[Hashable, PodCounter] = dict(self._match.items())
        for kind, terms in self.held.items():
            counters.update({(kind, *key): held.counter for key, held in terms.items()})
        return {key: dict(counter.by_row) for key, counter in counters.items()}


def _enter(by_value: dict[str, dict[LabelClass, None]], label_class: LabelClass, key: str) -> None:
    value = label_class.labels.get(key)
    if value is not None:
        by_value.setdefault(value, {})[label_class] = None


def _label(made: weakref.ref[MatchCounter]) -> Label | None:
    counter = made()
    return None if counter is None else counter.label


def _label_of_term(held: HeldTerm) -> Label | None:
    return held.term.selector.label


def _counts(made: weakref.ref[MatchCounter], label_class: LabelClass) -> bool:
    counter = made()
    return counter is not None and counter.matches(label_class)
