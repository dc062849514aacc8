"""The operations of a group transaction, and the interface for following them."""

from __future__ import annotations

import abc
import enum
from typing import TYPE_CHECKING

import msgspec

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.framework.cycle import Cycle


class OperationKind(enum.Enum):
    """The effect of an operation on its pod."""

    ALLOCATE = "allocate"
    PIPELINE = "pipeline"
    EVICT = "evict"


class Operation(msgspec.Struct, frozen=True, eq=False):
    """A tentative change. `pod` is the record on the node. A placement has a `cycle`, and an eviction a `reason`."""

    kind: OperationKind
    pod: PodInfo
    cycle: Cycle | None = None
    reason: str = ""


class Participant(abc.ABC):
    """Keeps state outside the cluster state, such as quota usage, in line with a group transaction.

    A plugin that subclasses it takes part automatically. Reserve and Unreserve are enough to follow placements; a
    participant also sees evictions. Every operation is reverted when the search ends, even a committed one.
    """

    @abc.abstractmethod
    def apply(self, operation: Operation) -> None:
        """Account for an operation that was just applied to the cluster state."""

    @abc.abstractmethod
    def revert(self, operation: Operation) -> None:
        """Undo `apply`."""


class GroupPostFilter(abc.ABC):
    """A plugin that can hold something for the members of a group beyond an attempt, such as allocated devices."""

    @abc.abstractmethod
    def group_post_filter(self, pods: Sequence[PodInfo]) -> None:
        """Release what is held for the pending members of a group that a search could not place."""
