"""The extender interface, with its argument and result types.

Source: k8s.io/kube-scheduler/framework/extender.go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Protocol

import msgspec

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence
    from concurrent.futures import Future

    from scheduler.client.interface import Source

__all__ = ["CandidateVictims", "Extender", "ExtenderError", "FilterResponse", "HostScore", "PodIdentity", "VictimUIDs"]


class ExtenderError(Exception):
    """An extender call failed. The message matches kube-scheduler's."""


class PodIdentity(Protocol):
    """The fields that identify a pod."""

    @property
    def namespace(self) -> str:
        """The pod's namespace."""

    @property
    def name(self) -> str:
        """The pod's name."""

    @property
    def uid(self) -> str:
        """The pod's UID."""


class FilterResponse(msgspec.Struct, frozen=True):
    """The names of the nodes that an extender accepts, and its rejection reasons by node name.

    `whole` is True if the extender returned node objects instead of names.
    """

    kept: Sequence[str]
    failed: Mapping[str, str]
    unresolvable: Mapping[str, str]
    whole: bool = False


class HostScore(msgspec.Struct, frozen=True):
    """The score of one node. A conforming extender returns 0 to 10."""

    host: str
    score: int


class CandidateVictims(msgspec.Struct, frozen=True):
    """The pods to evict from a node, and the resulting number of PodDisruptionBudget violations."""

    pods: Sequence[PodIdentity]
    pdb_violations: int


class VictimUIDs(msgspec.Struct, frozen=True):
    """The victims that an extender selected on a node. A null in its response means no victims."""

    uids: Sequence[str]
    pdb_violations: int


class Extender(Protocol):
    """A scheduler extender. `name` appears in messages. If it is `ignorable`, its errors do not fail an attempt."""

    name: str
    weight: int
    ignorable: bool
    filters: bool
    prioritizes: bool
    binds: bool
    preempts: bool

    def read_from(self, source: Source) -> None:
        """Use `source` for the pods and nodes in requests. Call it before the informers sync."""

    def fence(self, leads: Callable[[], bool]) -> None:
        """Check `leads` just before each request is written, and fail the call if it returns False."""

    def interested(self, pod: PodIdentity) -> bool:
        """Return whether the extender must be called for this pod."""

    def filter(self, pod: PodIdentity, nodes: Sequence[str]) -> FilterResponse:
        """Filter the nodes for the pod, waiting for the response. Raises ExtenderError."""

    def prioritize(self, pod: PodIdentity, nodes: Sequence[str]) -> Future[Sequence[HostScore]]:
        """Request the nodes' scores without waiting. The future raises ExtenderError."""

    async def bind(self, pod: PodIdentity, node: str) -> None:
        """Bind the pod through the extender. Raises ExtenderError."""

    def preempt(self, pod: PodIdentity, candidates: Mapping[str, CandidateVictims]) -> Mapping[str, VictimUIDs]:
        """Return the victims that the extender accepts, by node, waiting for the response. Raises ExtenderError."""

    def close(self) -> None:
        """Close the connections. The extender must not be called afterwards."""
