"""The interface through which the scheduler uses the reservations of `cycle.reservations`."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple, Protocol

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.cache.pods import PodInfo


class Reservation(NamedTuple):
    """A node that is reserved for a pod or gang (namespace/name) `until` a deadline, in seconds since the epoch.

    It is not `in_place` while it waits for the limit, or is lifted for another scheduler's pod of higher priority.
    """

    node: str
    holder: str
    is_gang: bool
    cause: str
    until: float
    in_place: bool


class Reserver(Protocol):
    """Keeps other schedulers off the nodes on which Berth owes room to a pod."""

    @property
    def active(self) -> bool:
        """Whether nodes get reserved."""

    async def before_evicting(self, preemptor: PodInfo, victims: Sequence[PodInfo]) -> str:
        """Wait until the preemptor, or its gang, has the reservations that it needs. Return why it cannot, or ""."""

    def keeps_off(self, node: str, rival: PodInfo) -> bool:
        """Return whether a node's taint has been there for long enough to keep a pod away, and will stay."""

    def is_opening(self, node: str) -> bool:
        """Return whether a node's taint is about to go, which makes other schedulers retry their pods."""

    def rival_bound(self, pod: PodInfo) -> None:
        """Note that another scheduler has bound a pod."""

    def bind_stopped(self, uid: str) -> None:
        """Note that a pod lost its room while it yielded."""

    def on_node(self, node: str) -> list[Reservation]:
        """Return the reservations of a node."""

    def of_pod(self, pod: PodInfo) -> list[Reservation]:
        """Return the reservations for a pod, or for its gang."""

    def stop(self) -> None:
        """Reserve no more nodes, and abandon the evictions that wait."""

    async def close(self, *, lift: bool) -> None:
        """End all writes after `stop`. With `lift`, first remove every taint, unless this replica has not led."""
