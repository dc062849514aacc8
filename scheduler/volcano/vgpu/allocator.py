"""Finds room on the cards for a pod, and reserves its shares."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Final

import numpy as np

from scheduler.api import vgpu
from scheduler.cycle.bind_check import BIND_ANNOTATIONS
from scheduler.cycle.recheck import RecheckedReserve
from scheduler.framework.group import OperationKind, Participant
from scheduler.framework.interface import PreBindPlugin
from scheduler.framework.status import SKIP, error, unschedulable
from scheduler.volcano.nodes.cards import Cards, card_key
from scheduler.volcano.nodes.fit import Rejection
from scheduler.volcano.vgpu.choice import Offer, allowed_cards, choose
from scheduler.volcano.vgpu.ledger import CORES, EXCLUSIVE, MEMORY, SLOTS
from scheduler.volcano.vgpu.protocol import VENDOR, Share, bind_annotations, format_shares
from scheduler.volcano.vgpu.request import ALL_CORES, asks_of, container_refusal, restrictions_of
from scheduler.volcano.vgpu.withdrawal import WithdrawalError, Withdrawals

if TYPE_CHECKING:
    from collections.abc import Collection, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.group import Operation
    from scheduler.framework.handle import Handle
    from scheduler.framework.status import Status
    from scheduler.volcano.nodes.fit import Mask, Rows
    from scheduler.volcano.nodes.ranking import Scores
    from scheduler.volcano.vgpu.choice import Choice
    from scheduler.volcano.vgpu.config import DeviceConfig
    from scheduler.volcano.vgpu.ledger import Ledger
    from scheduler.volcano.vgpu.request import Ask

_UNKNOWN: Final = f" (a pod there has no valid {vgpu.SHARES} annotation, so it counts on every card)"
_NO_ROOM: Final = "the node's vGPU cards have no room for the pod"
_PERCENTAGE: Final = "volcano.sh/vgpu-memory-percentage"
"""The name in the device plugin's default ConfigMap."""


def is_served(cycle: Cycle) -> bool:
    """Return whether the device plugin will be called for a reserved pod."""
    return VENDOR in cycle.data.get(BIND_ANNOTATIONS, {}).get(vgpu.TO_ALLOCATE, "")


class Allocator(RecheckedReserve, PreBindPlugin, Cards, Participant):
    """The part of deviceshare that outlives sessions.

    As in Volcano, a node that has not registered any cards accepts every pod, and assigns it nothing. With
    `one_container`, a pod may have only one container for the device plugin. In a simulation, `withdrawals` is None.
    """

    name = "deviceshare"

    def __init__(
        self, handle: Handle, ledger: Ledger, config: DeviceConfig, policy: str, *, one_container: bool = False
    ) -> None:
        self.ledger = ledger
        self.config = config
        self.watches = (config.kind,)
        self.withdrawals: Withdrawals | None = Withdrawals(handle)
        self._one_container = one_container
        self._handle = handle
        self._table = handle.state.nodes
        self._policy = policy
        self._last: dict[bool, tuple[object, Choice]] = {}
        """The latest choice for all nodes and that for one node, each with its inputs."""

    def begin_simulation(self) -> None:
        """Leave dead assignments alone."""
        self.withdrawals = None

    def open(self, evicting: Collection[str]) -> None:
        """Read the ConfigMap and the registrations; see `Cards`."""
        self.config.refresh()
        self.ledger.set_names(self.config.names)
        self.ledger.sync()
        self.ledger.set_evicting(evicting)

    def asks(self, pod: PodInfo) -> tuple[Ask, ...]:
        """Return the pod's requests, which are empty if it needs no cards."""
        return asks_of(pod, self.ledger.names)

    def refusal(self, pod: PodInfo) -> str:
        """Return why the device plugin cannot serve the pod; see `Cards`."""
        names, table = self.ledger.names, self._table
        percentage = names.percentage or _PERCENTAGE
        if pod.usage.requests.get(percentage) and not table.allocatable[table.lookup(percentage)][: table.size].any():
            memory = names.memory or "an amount of memory"
            return (
                f"the vGPU device plugin does not advertise {percentage}, so no node has it; ask for {memory} instead"
            )
        if not (asks := self.asks(pod)):
            return ""
        if (mode := restrictions_of(pod.vgpu_options).refusal) and not self._has_unregistered_node():
            return mode
        return container_refusal(asks, one_container=self._one_container)

    def rejections(self, pod: PodInfo) -> list[Rejection]:
        """Return the nodes whose cards cannot take a pod, by what they lack."""
        size, ledger = self._table.size, self.ledger
        if self._lacks_names(pod):
            nodes = np.ones(size, np.bool_) if self.asks(pod) else self._mask(ledger.registrations)
            return [self._rejection(self.config.error, nodes)]
        if not self.asks(pod):
            return []
        if refusal := self.refusal(pod):
            return [self._rejection(refusal, np.ones(size, np.bool_))]
        registered = ledger.counts[:size] > 0
        found = [
            self._rejection(
                f"node(s) {reason}", self._mask([row for row, why in ledger.refused.items() if why == reason])
            )
            for reason in set(ledger.refused.values())
        ]
        if refusal := restrictions_of(pod.vgpu_options).refusal:
            return [*found, self._rejection(refusal, registered)]
        unknown = self._mask(ledger.unknown_rows)
        for mask, text in self._choice(pod, None).lacks:
            for part, suffix in ((mask & registered & ~unknown, ""), (mask & unknown, _UNKNOWN)):
                if part.any():
                    found.append(self._rejection(f"node(s) {text}{suffix}", part))
        return found

    def scores(self, pod: PodInfo, rows: Rows) -> Scores:
        """Return the rounded scores of some nodes. A node whose cards cannot take the pod has 0."""
        choice = self._choice(pod, None)
        return np.where(choice.fits[rows], np.floor(choice.scores[rows] + 0.5), 0.0)

    def score(self, pod: PodInfo, row: int) -> float:
        """Return `scores` for one node."""
        choice = self._choice(pod, row)
        return math.floor(choice.scores.item() + 0.5) if choice.fits.item() else 0

    def fits(self, pod: PodInfo, row: int, freed: Sequence[PodInfo] = ()) -> bool:
        """Return whether the cards have room once victims are gone; see `Cards`."""
        if (verdict := self._verdict(pod, row)) is not None:
            return verdict
        choice = self._choose(pod, slice(row, row + 1), freed=freed) if freed else self._choice(pod, row)
        return bool(choice.fits.item())

    def fits_now(self, pod: PodInfo, row: int) -> bool:
        """Return whether the cards have room beside the victims; see `Cards`."""
        if (verdict := self._verdict(pod, row)) is not None:
            return verdict
        return self.fits(pod, row) and (
            row not in self.ledger.leaving_rows or self._beside_victims(pod, row) is not None
        )

    def delayed(self, pod: PodInfo) -> Mask | None:
        """Return the nodes where the pod has to wait for victims; see `Cards`."""
        if not self.ledger.leaving_rows or not self.asks(pod):
            return None
        now = self._choose(pod, slice(0, self._table.size), with_leaving=True)
        return self._mask(self.ledger.leaving_rows) & ~now.fits

    def full(self, pod: PodInfo) -> Mask | None:
        """Return the rejected nodes. With several containers, another pod can change the order so that they fit."""
        if len(self.asks(pod)) != 1 or not (rejections := self.rejections(pod)):
            return None
        full: Mask = np.logical_or.reduce([rejection.mask for rejection in rejections])
        return full

    def apply(self, operation: Operation) -> None:
        """Keep counting a victim, as leaving."""
        if operation.kind is OperationKind.EVICT:
            self.ledger.add(operation.pod, evicted=True)

    def revert(self, operation: Operation) -> None:
        """Undo `apply`."""
        if operation.kind is OperationKind.EVICT:
            self.ledger.remove(operation.pod)

    def reserve(self, cycle: Cycle, node: str) -> Status | None:
        """In a search, choose the pod's cards. When its plan is executed, check those and prepare the annotations."""
        if not (asks := self.asks(cycle.pod)):
            return None
        placed, row = cycle.state.assumed[cycle.pod.uid], self._table.rows[node]
        if placed.vgpu_shares is None:
            if not self.fits(placed, row):
                return unschedulable(_NO_ROOM)
            placed.vgpu_shares = self._shares(placed, row) if self.ledger.counts[row] else ""
            self.ledger.add(placed)
        elif reason := self.lost(placed):
            return unschedulable(reason)
        elif placed.vgpu_shares:
            handed_over = [ask.handed_over for ask in asks]
            cycle.data[BIND_ANNOTATIONS] = bind_annotations(placed.vgpu_shares, handed_over, node, self._handle.clock())
        return None

    def unreserve(self, cycle: Cycle, node: str) -> None:
        """Do nothing: the shares end when the cluster state forgets the pod."""

    def pre_bind_pre_flight(self, cycle: Cycle, node: str) -> Status | None:
        """Skip PreBind unless the device plugin could give the pod a dead assignment."""
        return None if self.withdrawals is not None and is_served(cycle) and self.withdrawals.due(node) else SKIP

    async def pre_bind(self, cycle: Cycle, node: str) -> Status | None:
        """Withdraw the dead assignments."""
        if self.withdrawals is not None and self.pre_bind_pre_flight(cycle, node) is None:
            try:
                await self.withdrawals.clear(node)
            except WithdrawalError as exc:
                return error(str(exc))
        return None

    def lost(self, placed: PodInfo) -> str:
        """Return why the pod's shares are no longer free; see `RecheckedReserve`."""
        ledger, row = self.ledger, self._table.rows[placed.node_name]
        if not any(ask.cards for ask in self.asks(placed)):
            return ""
        ledger.sync()
        holding = ledger.holding(placed)
        if holding is None or not holding.known:
            unchanged = not placed.vgpu_shares and not ledger.counts[row] and row not in ledger.refused
            return "" if unchanged else "the node has registered other vGPU cards"
        for card, _, _ in holding.shares:
            used, has = (ledger.used[:, row, card] + ledger.leaving[:, row, card]).tolist(), ledger.cards[:, row, card]
            shared = used[EXCLUSIVE] and used[SLOTS] > 1
            if shared or used[SLOTS] > has[SLOTS] or used[MEMORY] > has[MEMORY] or used[CORES] > ALL_CORES:
                return f"vGPU card {ledger.registrations[row].cards[card].uuid} no longer has room for the pod"
        return ""

    def _has_unregistered_node(self) -> bool:
        """Return whether a node has the resources but no registration, and so accepts a pod of any mode."""
        table, names = self._table, self.ledger.names
        amounts = table.allocatable[[table.lookup(names.number), table.lookup(names.memory)], : table.size]
        return bool((amounts.any(0) & ~self._mask(self.ledger.registrations)).any())

    def _lacks_names(self, pod: PodInfo) -> bool:
        """Return whether the pod has an extended resource while the ConfigMap, which could name it, is unreadable."""
        return bool(self.config.error and card_key(pod))

    def _verdict(self, pod: PodInfo, row: int) -> bool | None:
        """Return whether the pod fits on a node, or None if that depends on the use of its cards."""
        if not self.asks(pod):
            return not (self._lacks_names(pod) and row in self.ledger.registrations)
        if self.config.error or row in self.ledger.refused:
            return False
        if not self.ledger.counts[row]:
            return True
        return False if restrictions_of(pod.vgpu_options).refusal else None

    def _shares(self, pod: PodInfo, row: int) -> str:
        """Return the annotation for a pod that fits. Cards that are free now are preferred to those of victims."""
        choice = (row in self.ledger.leaving_rows and self._beside_victims(pod, row)) or self._choice(pod, row)
        cards = self.ledger.registrations[row].cards
        return format_shares(
            [Share(cards[index].uuid, ask.memory_of(cards[index].memory), ask.cores) for index in picks[0].tolist()]
            for ask, picks in zip(self.asks(pod), choice.picks, strict=True)
        )

    def _beside_victims(self, pod: PodInfo, row: int) -> Choice | None:
        choice = self._choose(pod, slice(row, row + 1), with_leaving=True)
        return choice if choice.fits.item() else None

    def _choice(self, pod: PodInfo, row: int | None) -> Choice:
        """Return the choice on one node, or on all for None. Filter, score and Reserve ask for the same in turn."""
        group = (pod.namespace, pod.vgpu_group) if pod.vgpu_options else None
        inputs, every = (self.ledger.version, row, self.asks(pod), pod.vgpu_options, group), row is None
        last = self._last.get(every)
        if last is None or last[0] != inputs:
            rows = slice(0, self._table.size) if row is None else slice(row, row + 1)
            last = self._last[every] = inputs, self._choose(pod, rows, explain=every)
        return last[1]

    def _choose(
        self,
        pod: PodInfo,
        rows: slice,
        *,
        freed: Sequence[PodInfo] = (),
        with_leaving: bool = False,
        explain: bool = False,
    ) -> Choice:
        """Choose cards on some nodes. The `freed` pods must be on the first."""
        ledger, restrictions = self.ledger, restrictions_of(pod.vgpu_options)
        cards, used = ledger.cards[:, rows], ledger.used[:, rows]
        gone = [holding for holding in map(ledger.holding, freed) if holding is not None and not holding.leaving]
        if gone or with_leaving:
            used = used + ledger.leaving[:, rows] if with_leaving else used.copy()
        for holding in gone:
            holding.add_to(used[:, 0], -1)
        allowed = list(allowed_cards(cards, ledger.types, restrictions))
        if restrictions.apart:
            free = np.ones(cards.shape[1:], np.bool_)
            for holding in ledger.group(pod):
                if (
                    rows.start <= holding.row < rows.stop
                    and not holding.leaving
                    and all(holding is not g for g in gone)
                ):
                    free[holding.row - rows.start, [card for card, *amounts in holding.shares if any(amounts)]] = False
            allowed.append((free, f"unused by the pod's group, as {vgpu.GROUP_POLICY} requires"))
        return choose(Offer(cards, used, allowed), self.asks(pod), self._policy, explain=explain)

    def _mask(self, rows: Collection[int]) -> Mask:
        mask = np.zeros(self._table.size, np.bool_)
        mask[list(rows)] = True
        return mask

    def _rejection(self, reason: str, mask: Mask) -> Rejection:
        return Rejection(unschedulable(reason).by(self.name), mask)
