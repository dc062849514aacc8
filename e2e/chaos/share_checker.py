"""The checks of vGPU shares. Each pod of the workload asks for one share."""

from __future__ import annotations

from typing import TYPE_CHECKING

from e2e import vgpu
from e2e.chaos.history import Pod

if TYPE_CHECKING:
    from collections.abc import Iterator

    from e2e.chaos.history import Record

DOUBLE_SHARE = "share given twice"
WRONG_SHARE = "wrong share"


class ShareReplay:
    """The shares of the bound pods at one point of a history. A card's name starts with its node's."""

    def __init__(self) -> None:
        self._shares: dict[str, str] = {}

    def apply(self, record: Record) -> Iterator[tuple[str, str]]:
        """Advance by one record, and yield (check, detail) for each violation."""
        match record:
            case Pod(deleted=True) | Pod(terminating=True):  # As in Volcano, a terminating pod holds no share.
                self._shares.pop(record.name, None)
            case Pod() if record.vgpu_memory and self._shares.get(record.name) != record.shares:
                yield from self._pod(record)

    def _pod(self, pod: Pod) -> Iterator[tuple[str, str]]:
        given = [(card.rpartition("-")[0], memory) for card, memory, _ in vgpu.decode(pod.shares)]
        if given != ([(pod.node, pod.vgpu_memory)] if pod.node else []) or pod.name in self._shares:
            yield (
                WRONG_SHARE,
                f"{pod.name} on {pod.node or 'no node'} asks for {pod.vgpu_memory} and has {pod.shares!r}",
            )
        if pod.node:
            before = set(vgpu.overused(self._shares.values()))
            self._shares[pod.name] = pod.shares
            for problem in set(vgpu.overused(self._shares.values())) - before:
                yield DOUBLE_SHARE, f"after the bind of {pod.name}, {problem}"
