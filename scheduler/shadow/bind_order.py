"""Checks whether bind order or node sampling explains a choice that is not the best one here.

A scheduler assumes a pod on its node as soon as it decides, but observers see only the binds, which can arrive out of
order. kube-scheduler also samples nodes from a start index that cannot be observed.
"""

from __future__ import annotations

import math
from contextlib import contextmanager, suppress
from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np

from scheduler.cache.order import zone_key
from scheduler.cycle.algorithm import ALL_NODES, Algorithm, Decision, FitError
from scheduler.cycle.sampling import nodes_to_find
from scheduler.framework.cycle import Cycle

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.framework.runtime.profile import Profile

_START_COUNT: Final = 12
"""The approximate number of evenly spaced start indexes from which a sample is tried."""
_MIN_PROBABILITY: Final = 1e-6
"""The minimum probability at which a random sample is accepted as an explanation."""


def decide(state: ClusterState, profile: Profile, pod: PodInfo, *, algorithm: Algorithm | None = None) -> Decision:
    """Return the decision for a pod, even if no node is feasible.

    All nodes are evaluated, unless `algorithm` samples them. Raises PluginError or NoNodesError.
    """
    begun: list[Decision] = []
    cycle = Cycle(pod, state, profile.name)
    with suppress(FitError):
        (algorithm or Algorithm(state, all_nodes=True)).decide(profile, pod, cycle=cycle, observe=begun.append)
    return begun[0]


@contextmanager
def without(state: ClusterState, uids: Sequence[str]) -> Iterator[bool]:
    """Temporarily remove pods from the state. Yield whether all of them were present."""
    with state.what_if() as trial:
        pods = [state.pods.get(uid) for uid in uids]
        for pod in pods:
            if pod is not None:
                trial.remove(pod)
        yield all(pod is not None for pod in pods)


def chosen_among_best(decision: Decision, node: str) -> bool:
    """Return whether `node` has the highest total. If `node` is "", return whether no node is feasible."""
    if not node:
        return not len(decision.feasible)
    row = decision.cycle.state.nodes.rows.get(node)
    return row is not None and bool(np.any(decision.best == row))


class Explanation(NamedTuple):
    """The assumptions under which the other scheduler's choice is among the best.

    `left_out` is the number of in-flight pods that it had not counted. `sampled` is the number of feasible nodes that
    it scored, or None for all.
    """

    left_out: int
    sampled: int | None


def explanation(
    state: ClusterState,
    profile: Profile,
    pod: PodInfo,
    node: str,
    *,
    earlier: Sequence[str],
    later: Sequence[str] = (),
    excluded: Sequence[str] = (),
    percentage: int,
) -> Explanation | None:
    """Return the simplest assumptions under which `node` ("" for no node) is among the best, or None.

    `earlier` and `later` are the UIDs of the pods bound before and after this pod, latest bind first; the other
    scheduler may or may not have counted them. The `excluded` pods and the pod itself are never counted. `percentage`
    is the percentageOfNodesToScore of profiles that do not set one. Raises PluginError or NoNodesError.
    """
    candidates = dict.fromkeys(_uncounted_sets(state, node, (*later, *earlier)))
    for sampling in (False, True):
        for uids in candidates:
            with without(state, list(dict.fromkeys([pod.uid, *excluded, *uids]))):
                if not sampling:
                    if chosen_among_best(decide(state, profile, pod), node):
                        return Explanation(len(uids), None)
                elif (size := _likely_sample_size(state, profile, pod, node, percentage)) is not None:
                    return Explanation(len(uids), size)
                elif (sampled := agreeing_sample(state, profile, pod, node, percentage)) is not None:
                    return Explanation(len(uids), len(sampled.feasible))
    return None


def _uncounted_sets(state: ClusterState, node: str, binds: tuple[str, ...]) -> Iterator[tuple[str, ...]]:
    """Yield sets of in-flight pods that the other scheduler may not have counted.

    Any subset is possible, so only those most likely to count against the node are tried: the latest binds, the pods on
    the node, and the pods in its zone.
    """
    yield from (binds[:count] for count in range(len(binds) + 1))
    row = state.nodes.rows.get(node)
    if row is None:
        return
    in_flight = [(uid, placed.node_name) for uid in binds if (placed := state.pods.get(uid)) is not None]
    yield tuple(uid for uid, name in in_flight if name == node)
    zone = zone_key(state.nodes.node(row))
    yield tuple(
        uid
        for uid, name in in_flight
        if name in state.nodes and zone_key(state.nodes.node(state.nodes.rows[name])) == zone
    )


def _percentage(profile: Profile, default: int) -> int:
    own = profile.percentage_of_nodes_to_score
    return default if own is None else own


def _likely_sample_size(state: ClusterState, profile: Profile, pod: PodInfo, node: str, percentage: int) -> int | None:
    """Return the sample size if a random sample with `node` could plausibly miss all better nodes, otherwise None.

    kube-scheduler's node order is random after a streamed list, which client-go collects in a Go map.
    """
    size = nodes_to_find(_percentage(profile, percentage), len(state.nodes))
    if size >= len(state.nodes) or node not in state.nodes:
        return None
    decision = decide(state, profile, pod)
    chosen = decision.feasible == state.nodes.rows[node]
    others = len(decision.feasible) - 1
    if decision.totals is None or others < size or not chosen.any():
        return None
    better = int(np.count_nonzero(decision.totals > decision.totals[chosen]))
    probability = math.comb(others - better, size - 1) / math.comb(others, size - 1)
    return size if probability >= _MIN_PROBABILITY else None


def agreeing_sample(state: ClusterState, profile: Profile, pod: PodInfo, node: str, percentage: int) -> Decision | None:
    """Return a decision on a node sample in which `node` is among the best, or None if no such sample is found.

    The first sample starts just after the nearest preceding better node, so that it is most likely to miss all better
    nodes. Evenly spaced starts follow, because scores depend on the other nodes in the sample. Raises PluginError or
    NoNodesError.
    """
    total = len(state.nodes)
    percentage = _percentage(profile, percentage)
    row = state.nodes.rows.get(node)
    if row is None or percentage >= ALL_NODES or nodes_to_find(percentage, total) >= total:
        return None
    algorithm = Algorithm(state, percentage_of_nodes_to_score=percentage)
    for start in _start_indexes(decide(state, profile, pod), row):
        algorithm.next_start = start
        decision = decide(state, profile, pod, algorithm=algorithm)
        if chosen_among_best(decision, node):
            return decision
    return None


def _start_indexes(decision: Decision, row: int) -> Iterator[int]:
    """Yield start indexes in the node order whose sample may rank `row` best, most promising first."""
    if decision.totals is None or row not in decision.feasible:
        return
    order = decision.cycle.state.nodes.order.rows()
    totals = np.full(decision.cycle.nodes.size, -1, np.int64)
    totals[decision.feasible] = decision.totals
    index = int(np.flatnonzero(order == row)[0])
    rotated = np.roll(totals[order], -index)  # the node itself comes first
    better = np.flatnonzero(rotated > rotated[0])
    if len(better):
        yield (index + int(better[-1]) + 1) % len(order)
    yield from ((index - offset) % len(order) for offset in range(0, len(order), max(1, len(order) // _START_COUNT)))
