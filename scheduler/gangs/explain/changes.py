"""Represents hypothetical changes to a gang and its cluster, and applies them for a dry run."""

from __future__ import annotations

from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from scheduler.api.owners import controller_of
from scheduler.explain.whynot.verifier import applied, edited
from scheduler.framework.explain.kubectl import Command, patch

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Mapping, Sequence

    from scheduler.api.kinds import Kind
    from scheduler.api.meta import ObjectMeta
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.framework.explain.suggestion import Suggestion


@dataclass(frozen=True)
class Change:
    """Edits of the PodGroup, of Volcano's queues by name, and of the cluster. Pod edits apply to the UIDs `members`."""

    text: str
    details: Mapping[str, str]
    group: Callable[[Any], Any] | None = None
    queues: Mapping[str, Callable[[Any], Any]] = field(default_factory=dict)
    cluster: Sequence[Suggestion] = ()
    members: frozenset[str] = frozenset()
    kubectl: Sequence[Command] = ()
    creates: bool = False
    """Whether `group` returns a new PodGroup, and so applies to a missing one."""


@dataclass(frozen=True)
class Candidate:
    """A change that comes in the sizes 1 to `largest`. `kind` and `target` identify it.

    `sources` are the plugins that proposed an edit of the members. Two edits by one plugin may not apply together.
    """

    kind: str
    target: str
    sized: Callable[[int], Change] = field(compare=False)
    largest: int = field(default=1, compare=False)
    sources: frozenset[str] = frozenset()

    def excludes(self, other: Candidate) -> bool:
        """Return whether the two cannot be combined."""
        return self == other or not self.sources.isdisjoint(other.sources)

    @classmethod
    def fixed(cls, kind: str, change: Change) -> Candidate:
        """Return a candidate with only one size."""
        return cls(kind, change.text, lambda _: change)


@contextmanager
def changed_cluster(state: ClusterState, changes: Sequence[Change]) -> Iterator[bool]:
    """Temporarily apply the edits of the cluster. Yield False if an edited node is gone."""
    with ExitStack() as stack:
        yield all(stack.enter_context(applied(state, one)) for change in changes for one in change.cluster)


def changed_group(group: Any, changes: Sequence[Change]) -> Any:
    """Return the PodGroup with its edits. It is never stored, because the store's listeners would requeue pods."""
    for change in changes:
        group = change.group(group) if change.group else group
    return group


def changed_member(pod: PodInfo, changes: Sequence[Change], state: ClusterState) -> PodInfo:
    """Return a member with its edits, or the same record if there are none."""
    for suggestion in (one for change in changes if pod.uid in change.members for one in change.cluster):
        pod = edited(pod, suggestion, state)
        pod = replace(pod, gates=()) if suggestion.kind == "removeGates" else pod
    return pod


def with_spec(**fields: object) -> Callable[[Any], Any]:
    """Return an edit that sets fields of an object's spec."""
    return lambda item: replace(item, spec=replace(item.spec, **fields))


def patch_group(kind: Kind[Any], meta: ObjectMeta, **spec: object) -> list[Command]:
    """Return the command that edits a PodGroup, or none if its controller could revert the edit."""
    if controller_of(meta) is not None:
        return []
    return [patch(str(kind), meta.name, {"spec": spec}, namespace=meta.namespace)]


def lower_min_member(kind: Kind[Any], group: Any) -> Candidate:
    """Return the candidate that lowers `spec.minMember`."""

    def smaller(step: int) -> Change:
        size = group.spec.min_member - step
        text = f"lowering minMember from {group.spec.min_member} to {size}"
        commands = patch_group(kind, group.metadata, minMember=size)
        return Change(text, {"minMember": str(size)}, with_spec(min_member=size), kubectl=commands)

    return Candidate("lowerMinMember", "", smaller, group.spec.min_member - 1)


def drop_min_resources(kind: Kind[Any], group: Any) -> Candidate:
    """Return the candidate that removes `spec.minResources`."""
    commands = patch_group(kind, group.metadata, minResources=None)
    change = Change("removing minResources", {}, with_spec(min_resources=None), kubectl=commands)
    return Candidate.fixed("dropMinResources", change)
