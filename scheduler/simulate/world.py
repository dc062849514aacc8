"""The mutable set of cluster objects that what-if changes edit."""

from __future__ import annotations

import copy
import difflib
from collections import Counter
from fnmatch import fnmatchcase
from typing import TYPE_CHECKING, Any, Final, Protocol, TypeVar

import msgspec

from scheduler.api.objects import Node, Pod
from scheduler.api.resources import resource_of

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping

    from scheduler.api.meta import Model
    from scheduler.simulate.findings import Finding
    from scheduler.simulate.workloads import Workload, WorkloadKey

    ModelT = TypeVar("ModelT", bound=Model)
    IndexT = TypeVar("IndexT", bound="Index")

Key = tuple[str, str]
"""Namespace ("" for kinds that have none) and name."""

PREEMPTED: Final = "preempted"
_UID_PREFIX: Final = "what-if-"


class ChangeError(ValueError):
    """A change cannot be applied to this cluster. The message gives the reason and may suggest a correction."""


class Change(Protocol):
    """A what-if change to a cluster."""

    def apply(self, world: World) -> str:
        """Apply the change and return a short description of it. Raises ChangeError without changing anything."""


class Index(Protocol):
    """Data derived from a world's objects."""

    def changed(self, old: Any, new: Any, /) -> None:
        """Account for an added (`old` is None), replaced or removed (`new` is None) object."""


class Removal(msgspec.Struct, frozen=True):
    """Why a pod left its node, and what stands in the way of a replacement, if anything.

    `owner` is the display name of its workload. A `lost` pod is needed, but nothing recreates it.
    """

    cause: str
    owner: str
    obstacle: str = ""
    lost: bool = False

    def __str__(self) -> str:
        return f"{self.cause}; {self.obstacle or 'it is not recreated'}"

    @property
    def preempted(self) -> bool:
        """Whether a scheduler evicted the pod."""
        return self.cause.startswith(PREEMPTED)


class World:
    """Cluster objects by kind and name, in insertion order, and the workloads that create pods.

    - `now`: the time in seconds since the epoch.
    - `drained`: the names of the drained nodes.
    - `draining`: the pods that are still on those nodes, because a disruption budget has to allow their eviction.
    - `evicted`: the pods that drains evicted without asking a budget, as they were before.
    - `removed`: the pods that were evicted or lost their node. A replacement has the same key.
    - `job_disruptions`: the number of such removals that each Job has yet to count.
    - `rollouts`: the workloads whose controllers would replace outdated pods.
    - `waits_for`: for a new pod of an OrderedReady StatefulSet or an ordered role, the pending pod that must run first.
    """

    def __init__(self, objects: Iterable[Model], workloads: Iterable[Workload] = (), *, now: float = 0.0) -> None:
        self._kinds: dict[type[Model], dict[Key, Any]] = {}
        self.workloads = list(workloads)
        self.now = now
        self.findings: list[Finding] = []
        self.drained: set[str] = set()
        self.draining: dict[Key, Pod] = {}
        self.evicted: list[Pod] = []
        self.removed: dict[Key, Removal] = {}
        self.job_disruptions: Counter[WorkloadKey] = Counter()
        self.rollouts: dict[WorkloadKey, Workload] = {}
        self.waits_for: dict[Key, Key] = {}
        self.added_nodes = 0
        self.original_nodes: dict[str, str] = {}
        """The node that each added node is a copy of."""
        self._indexes: dict[object, Any] = {}
        self._uid_count = 0
        self._numbers: dict[tuple[type[Model], str, str], int] = {}
        for item in objects:
            self.put(item)

    @property
    def nodes(self) -> Mapping[Key, Node]:
        """The nodes, keyed by ("", name)."""
        return self.of(Node)

    @property
    def pods(self) -> Mapping[Key, Pod]:
        """All pods."""
        return self.of(Pod)

    def of(self, kind: type[ModelT]) -> dict[Key, ModelT]:
        """Return the objects of a kind, by key."""
        return self._kinds.setdefault(kind, {})

    def objects(self) -> list[Model]:
        """Return all objects, grouped by kind."""
        return [item for kind in self._kinds.values() for item in kind.values()]

    def copy(self) -> World:
        """Return an independent world, with copies of the indexes."""
        shared = (*self.objects(), *self.workloads, *self.evicted, *self.removed.values())
        return copy.deepcopy(self, {id(item): item for item in shared})

    def is_generated(self, item: Pod) -> bool:
        """Return whether the pod was created here, rather than read from the input."""
        return item.metadata.uid.startswith(_UID_PREFIX)

    def put(self, item: Model) -> None:
        """Add an object, or replace the one with the same key and keep its position."""
        kind, key = self.of(type(item)), key_of(item)
        old = kind.get(key)
        kind[key] = item
        self._notify(old, item)

    def put_last(self, item: Model) -> None:
        """Add or replace an object and move it to the end of its kind, so that it is processed last."""
        kind = self.of(type(item))
        old = kind.pop(key_of(item), None)
        kind[key_of(item)] = item
        self._notify(old, item)

    def drop(self, item: Model) -> None:
        """Remove an object."""
        self._notify(self.of(type(item)).pop(key_of(item)), None)

    def index(self, factory: Callable[[World], IndexT]) -> IndexT:
        """Return `factory(self)`, which is built once and then notified of every change."""
        if factory not in self._indexes:
            self._indexes[factory] = factory(self)
        index: IndexT = self._indexes[factory]
        return index

    def _notify(self, old: Model | None, new: Model | None) -> None:
        for index in tuple(self._indexes.values()):
            index.changed(old, new)

    def uid(self) -> str:
        """Return a new unique UID."""
        self._uid_count += 1
        return f"{_UID_PREFIX}{self._uid_count:06}"

    def free_name(self, kind: type[Model], namespace: str, stem: str) -> str:
        """Return an unused name for an object of the kind: the stem followed by the next free number."""
        taken = self.of(kind)
        number = self._numbers.get((kind, namespace, stem), 0) + 1
        while (namespace, f"{stem}-{number}") in taken:
            number += 1
        self._numbers[kind, namespace, stem] = number
        return f"{stem}-{number}"


def key_of(item: Model) -> Key:
    """Return the key under which an object is stored."""
    metadata: Any = item.metadata  # type: ignore[attr-defined]  # every kind has it, but Model does not declare it
    return ((metadata.namespace or "default") if resource_of(type(item)).namespaced else "", metadata.name)


def find_nodes(world: World, pattern: str) -> list[Node]:
    """Return the node with this name, or the nodes that match a glob such as "pool-a-*".

    Raises ChangeError, with similar names, if no node matches.
    """
    if (node := world.nodes.get(("", pattern))) is not None:
        return [node]
    found = [node for (_, name), node in world.nodes.items() if fnmatchcase(name, pattern)]
    if not found:
        names = [name for _, name in world.nodes]
        is_glob = any(sign in pattern for sign in "*?[")
        problem = f"no node's name matches {pattern!r}" if is_glob else f"there is no node {pattern!r}"
        raise ChangeError(problem + near(pattern, names))
    return found


def near(name: str, known: Iterable[str]) -> str:
    """Return a suffix for an error message that suggests similar names, or else lists the known ones."""
    names = list(known)
    close = difflib.get_close_matches(name, names, n=3, cutoff=0.6)
    close = close or [each for each in names if name.strip("*") and name.strip("*") in each][:3]
    if close:
        listed = ", ".join(close[:-1]) + (" or " if len(close) > 1 else "") + close[-1]
        return f"; did you mean {listed}?"
    if not names:
        return "; the input has none"
    shown = ", ".join(names[:5])
    return f"; known names: {shown}" if len(names) <= 5 else f"; known names: {shown}, and {len(names) - 5} more"
