"""Helps explainers to try changes, and to find the smallest one that is enough."""

from __future__ import annotations

from contextlib import contextmanager
from itertools import chain, combinations, islice
from typing import TYPE_CHECKING, Any, Final, TypeVar

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence

    from scheduler.cache.state import ClusterState

T = TypeVar("T")

_MAX_SUBSETS: Final = 128


def fewest(items: Sequence[T], known: Sequence[T], is_enough: Callable[[Sequence[T]], bool]) -> Sequence[T]:
    """Return the first of the smallest subsets of `items` that is enough, or `known` if none smaller is found.

    The number of subsets tried is bounded, so the most promising items should come first.
    """
    subsets = chain.from_iterable(combinations(items, size) for size in range(1, len(known)))
    return next(filter(is_enough, islice(subsets, _MAX_SUBSETS)), known)


@contextmanager
def with_objects(state: ClusterState, objects: Sequence[tuple[str, Any]]) -> Iterator[None]:
    """Temporarily add objects, replacing any that have the same kind, namespace and name."""
    before = []
    try:
        for kind, item in objects:
            meta = item.metadata
            before.append((kind, meta.namespace, meta.name, state.objects.get(kind, meta.namespace, meta.name)))
            state.set_object(kind, item)
        yield
    finally:
        for kind, namespace, name, item in reversed(before):
            if item is None:
                state.remove_object(kind, namespace, name)
            else:
                state.set_object(kind, item)
