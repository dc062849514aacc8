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

_MOVE: Final = 40
_EACH: Final = 5
_TRIED: Final = 4
"""Nodes, at most, whose pods are looked for a place for."""


def to_try(pod: PodInfo, found: Sequence[Victims]) -> list[Victims]:
    """Return the victim sets to relocate, smallest and least important first, excluding the pod's replicas."""
    able = [one for one in found if not one.left and not one.alike(pod)]
    return sorted(able, key=lambda one: (len(one.pods), one.rank(pod)))[:_TRIED]


def options(bench: Verifier, one: Victims) -> Iterator[Option]:
    """Suggest moving a node's victims, if each fits on another node."""
    places = _elsewhere(bench, one.pods)
    if places:
        yield (_move(one, places),)


def _elsewhere(verifier: Verifier, pods: Sequence[PodInfo]) -> list[list[str]]:
    """Return the nodes that each of a node's pods would find once the pod is in their place; empty if one finds none.

    Those before it are on the first of theirs by then.
    """
    state, left = verifier.state, pods[0].node_name
    if any(state.pods.get(pod.uid) is not pod for pod in pods):  # it has changed since, or is gone
        return []
    found = []
    with state.what_if() as trial:
        for pod in pods:
            trial.remove(pod)
        trial.add(verifier.pod, left)
        for pod in pods:
            names = [name for name in Survey(state, verifier.profile, pod.on("")).names if name != left]
            if not names:
                return []
            found.append(names)
            trial.add(pod, names[0])
    return found


def _move(one: Victims, places: Sequence[Sequence[str]]) -> Suggestion:
    pods, left = one.pods, one.pods[0].node_name
    return Suggestion(
        kind="movePods",
        details={
            "pods": ",".join(pod.key for pod in pods),
            "from": left,
            "to": ",".join(names[0] for names in places),
        },
        cost=_MOVE + _EACH * len(pods),
        what=partial(_words, [pod.key for pod in pods], left, places),
        solves=one.solves,
        gone=pods,
        come=tuple(pod.on(names[0]) for pod, names in zip(pods, places, strict=True)),
    )


def _words(keys: Sequence[str], left: str, places: Sequence[Sequence[str]], nodes: object) -> str:
    del nodes
    if len(keys) == 1:
        return f"moving {keys[0]} from {left} to {any_of(places[0])}, where it fits,"
    where = [f"{key} to {names[0]}" for key, names in zip(keys, places, strict=True)]
    return f"moving {listed(where, most=5)} from {left}, where they fit,"
