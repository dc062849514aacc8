"""Suggests moving pods to other nodes when free resources are fragmented."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Final

from scheduler.framework.explain.suggestion import Option, Suggestion
from scheduler.framework.explain.survey import Survey
from scheduler.framework.explain.wording import any_of, listed

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.explain.whynot.suggestions.evict import Victims
    from scheduler.explain.whynot.verifier import Verifier

_MOVE_COST: Final = 40
_COST_PER_POD: Final = 5
_MAX_NODES: Final = 4
"""The maximum number of nodes whose victims the search tries to relocate."""


def to_try(pod: PodInfo, found: Sequence[Victims]) -> list[Victims]:
    """Return the victim sets to relocate, smallest and least important first, excluding the pod's replicas."""
    movable = [one for one in found if not one.left and not one.alike(pod)]
    return sorted(movable, key=lambda one: (len(one.pods), one.rank(pod)))[:_MAX_NODES]


def options(bench: Verifier, one: Victims) -> Iterator[Option]:
    """Suggest moving a node's victims, if each fits on another node."""
    destinations = _destinations(bench, one.pods)
    if destinations:
        yield (_move(one, destinations),)


def _destinations(verifier: Verifier, pods: Sequence[PodInfo]) -> list[list[str]]:
    """Return the other feasible nodes of each victim once the pod has replaced them; empty if any victim has none.

    Each victim is assumed on its first feasible node before the next one is evaluated.
    """
    state, source = verifier.state, pods[0].node_name
    if any(state.pods.get(pod.uid) is not pod for pod in pods):  # a victim has since changed or been deleted
        return []
    found = []
    with state.what_if() as trial:
        for pod in pods:
            trial.remove(pod)
        trial.add(verifier.pod, source)
        for pod in pods:
            names = [name for name in Survey(state, verifier.profile, pod.on("")).names if name != source]
            if not names:
                return []
            found.append(names)
            trial.add(pod, names[0])
    return found


def _move(one: Victims, destinations: Sequence[Sequence[str]]) -> Suggestion:
    pods, source = one.pods, one.pods[0].node_name
    return Suggestion(
        kind="movePods",
        details={
            "pods": ",".join(pod.key for pod in pods),
            "from": source,
            "to": ",".join(names[0] for names in destinations),
        },
        cost=_MOVE_COST + _COST_PER_POD * len(pods),
        what=partial(_describe_move, [pod.key for pod in pods], source, destinations),
        solves=one.solves,
        gone=pods,
        come=tuple(pod.on(names[0]) for pod, names in zip(pods, destinations, strict=True)),
    )


def _describe_move(keys: Sequence[str], source: str, destinations: Sequence[Sequence[str]], nodes: object) -> str:
    del nodes
    if len(keys) == 1:
        return f"moving {keys[0]} from {source} to {any_of(destinations[0])}, where it fits,"
    where = [f"{key} to {names[0]}" for key, names in zip(keys, destinations, strict=True)]
    return f"moving {listed(where, most=5)} from {source}, where they fit,"
