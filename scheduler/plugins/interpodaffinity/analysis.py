"""Evaluates the (anti-)affinity terms of the pending pod and of existing pods."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np
import numpy.typing as npt

from scheduler.cache.counters import REQUIRED_ANTI, MatchCounter
from scheduler.framework.explain.filter_views import AffinityArithmetic, AffinityDomain
from scheduler.framework.explain.wording import count, key_word, listed, selector_text
from scheduler.framework.names import INTER_POD_AFFINITY

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from scheduler.cache.counters import HeldTerm
    from scheduler.cache.pod_counts import DomainTally
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.terms import PodTerm
    from scheduler.framework.explain.survey import Survey
    from scheduler.plugins.interpodaffinity.terms import OwnTerms

AFFINITY: Final = "affinity"
ANTI_AFFINITY: Final = "antiAffinity"
EXISTING: Final = "existingAntiAffinity"

_SHOWN: Final = 50
_NAMED: Final = 20


class Term:
    """An affinity term that may reject nodes, with the pods it counts and their domains.

    `index` is its position among the pod's terms of that kind; `picks` selects the matching pods on a node. The pod's
    required affinity counts pods that match all its terms, so there `selector` (as text) and `namespaces` cover all
    terms, and `term` is the first with this topology key.
    """

    __slots__ = ("index", "kind", "namespaces", "picks", "selector", "tally", "term")

    def __init__(
        self,
        kind: str,
        index: int,
        terms: Sequence[PodTerm],
        tally: DomainTally,
        picks: Callable[[PodInfo], bool],
    ) -> None:
        self.kind = kind
        self.index = index
        self.term = next(term for term in terms if term.topology_key == tally.column.key)
        self.selector = listed(list(dict.fromkeys(selector_text(str(term.selector)) for term in terms)))
        self.namespaces = frozenset.intersection(*(frozenset(term.namespaces) for term in terms))
        self.tally = tally
        self.picks = picks

    def sums(self, survey: Survey) -> npt.NDArray[np.int64]:
        """Pods by id of the topology key."""
        return self.tally.sums(survey.state.nodes.size)

    def ids(self, survey: Survey) -> npt.NDArray[np.intp]:
        """Return the domain of each row."""
        return self.tally.column.ids[: len(survey.live)]

    def pods(self, survey: Survey, *, most: int = _NAMED, domain: int | None = None) -> list[PodInfo]:
        """Return the pods that are counted, node by node: all, or those in a domain."""
        counts = self.tally.counter.per_node(survey.state.nodes.size)
        rows = np.flatnonzero((counts > 0) & survey.live)
        if domain is not None:
            rows = rows[self.ids(survey)[rows] == domain]
        found: list[PodInfo] = []
        for row in rows.tolist():
            found += filter(self.picks, survey.state.pods.on_node(survey.state.nodes.name(row)))
            if len(found) >= most:
                break
        return sorted(found[:most], key=lambda pod: pod.key)


def terms_of(survey: Survey) -> list[Term]:
    """Return the relevant terms, those of other pods last, or none if the plugin rejects no node."""
    own: OwnTerms | None = survey.cycle.data.get(INTER_POD_AFFINITY)
    if survey.refusal is not None or own is None or INTER_POD_AFFINITY not in survey.codes:
        return []
    shape = survey.pod.shape
    found = [
        Term(AFFINITY, index, shape.terms.required, tally, _matching(tally)) for index, tally in enumerate(own.affinity)
    ]
    found += [
        Term(ANTI_AFFINITY, index, (term,), tally, _matching(tally))
        for index, (term, tally) in enumerate(zip(shape.terms.required_anti, own.anti_affinity, strict=True))
    ]
    counters = survey.state.counters
    found += [
        Term(EXISTING, index, (held.term,), counters.tally_of(held), _carrying(held))
        for index, held in enumerate(counters.held_matching(REQUIRED_ANTI, shape.label_class))
    ]
    return found


def _matching(tally: DomainTally) -> Callable[[PodInfo], bool]:
    counter = tally.counter
    assert isinstance(counter, MatchCounter)
    return lambda pod: counter.matches(pod.shape.label_class)


def _carrying(held: HeldTerm) -> Callable[[PodInfo], bool]:
    return lambda pod: held.term in pod.shape.terms.required_anti


def rejected_by_term(survey: Survey, term: Term) -> npt.NDArray[np.bool_]:
    """Return a mask of the nodes that this term rejects."""
    here = (term.sums(survey) > 0)[term.ids(survey)]
    if term.kind != AFFINITY:
        return survey.live & here
    own: OwnTerms = survey.cycle.data[INTER_POD_AFFINITY]
    is_first = own.self_match and not any(tally.sums(survey.state.nodes.size).any() for tally in own.affinity)
    return survey.live & (term.ids(survey) == 0 if is_first else ~here)


def arithmetic(survey: Survey, why: Callable[[list[int]], str]) -> tuple[AffinityArithmetic, ...]:
    """Evaluate each term that rejects a node."""
    return tuple(_arithmetic(survey, term, why) for term in terms_of(survey) if rejected_by_term(survey, term).any())


def _arithmetic(survey: Survey, term: Term, why: Callable[[list[int]], str]) -> AffinityArithmetic:
    sums, ids = term.sums(survey), term.ids(survey)
    nodes = np.bincount(ids[survey.live], minlength=len(sums))
    domains = sorted(np.flatnonzero(sums > 0).tolist(), key=lambda domain: -int(sums[domain]))
    pods = term.pods(survey)
    return AffinityArithmetic(
        kind=term.kind,
        topology_key=term.term.topology_key,
        selector=term.selector,
        namespaces=tuple(sorted(term.namespaces)),
        domains=tuple(
            AffinityDomain(
                name=term.tally.column.values[domain] or "", count=int(sums[domain]), nodes=int(nodes[domain])
            )
            for domain in domains[:_SHOWN]
        ),
        pods=tuple(pod.key for pod in pods),
        sentence=_sentence(survey, term, pods, why),
    )


def _sentence(survey: Survey, term: Term, pods: list[PodInfo], why: Callable[[list[int]], str]) -> str:
    key, selector = key_word(term.term.topology_key), term.selector
    where = listed([f"{pod.key} on {pod.node_name}" for pod in pods], most=3)
    total = term.tally.counter.total
    if len(pods) > 3 and total > len(pods):
        where = f"{', '.join(f'{pod.key} on {pod.node_name}' for pod in pods[:3])} and {total - 3} more"
    if term.kind == ANTI_AFFINITY:
        return f"it has anti-affinity to {selector} by {key}: {where}"
    if term.kind == EXISTING:
        verb = "has" if total == 1 else "have"
        return f"{where} {verb} anti-affinity to {selector} by {key}, which matches this pod"
    if not total:
        return f"it has affinity to {selector} by {key}, and there is no such pod"
    rows = np.flatnonzero(survey.live & ~rejected_by_term(survey, term)).tolist()
    near = f"it has affinity to {selector} by {key}: {where}"
    if not rows:
        return f"{near}; no node satisfies all of its affinity terms"
    reason = why(rows)
    return f"{near}; the {count(len(rows), 'node')} near {'it' if total == 1 else 'them'} {reason}" if reason else near
