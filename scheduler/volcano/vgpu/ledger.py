"""The cards of all nodes and the shares that pods hold, in arrays that follow the cluster state.

A share is recorded only in `PodInfo.vgpu_shares`. The ledger counts the pods that are on nodes, so a share ends with
its pod's placement, whether that is discarded, evicted, unreserved or deleted.
"""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np
import numpy.typing as npt

from scheduler.api.vgpu import REGISTER
from scheduler.cache.changes import Change
from scheduler.volcano.vgpu.config import ResourceNames
from scheduler.volcano.vgpu.protocol import Card, RegistrationError, parse_cards, parse_shares
from scheduler.volcano.vgpu.request import ALL_CORES, asks_of

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.volcano.vgpu.request import Ask

Amounts = npt.NDArray[np.int64]

SLOTS, MEMORY, CORES, EXCLUSIVE = range(4)
"""The first index of `Ledger.used`. EXCLUSIVE counts the shares that have all cores."""
TYPE, UUID = 2, 3
"""The first index of `Ledger.cards`, after SLOTS and MEMORY: an index into `Ledger.types`, and a hash."""

_REGISTRATION: Final = int(Change.NODE | Change.ALLOCATABLE)


class Holding(NamedTuple):
    """A pod's shares, each as a card's index, memory and cores.

    A pod is `leaving` once it is evicted. If its cards are not `known`, it has its shares on every card.
    """

    row: int
    shares: tuple[tuple[int, int, int], ...]
    leaving: bool
    known: bool

    def add_to(self, used: Amounts, sign: int) -> None:
        """Count the shares in one node's amounts, int64[4, cards]."""
        for card, memory, cores in self.shares:
            used[SLOTS, card] += sign
            used[MEMORY, card] += sign * memory
            if cores:
                used[CORES, card] += sign * cores
                if cores >= ALL_CORES:
                    used[EXCLUSIVE, card] += sign


class Registration(NamedTuple):
    """A node's name, the text of its registration, its usable cards, and their indexes by UUID."""

    node: str
    text: str
    cards: Sequence[Card]
    indexes: dict[str, int]


class Ledger:
    """Arrays of int64[4, rows, cards]: `cards`, and the amounts `used` by pods that stay and by `leaving` ones.

    Call `sync` before reading. `counts` has each row's number of usable cards, and `refused` says by row why a node's
    registration is unusable. `version` increases with every change.
    """

    def __init__(self, state: ClusterState) -> None:
        self.names = ResourceNames()
        self.version = 0
        self.cards: Amounts = np.zeros((4, 0, 1), np.int64)
        self.used, self.leaving = self.cards.copy(), self.cards.copy()
        self.counts: Amounts = np.zeros(0, np.int64)
        self.types = {"": 0}
        self.registrations: dict[int, Registration] = {}
        self.refused: dict[int, str] = {}
        self.leaving_rows: Counter[int] = Counter()
        self.unknown_rows: Counter[int] = Counter()
        """The number of pods by row that are leaving, and of those whose cards are not known."""
        self._state = state
        self._rows: dict[str, int] = {}
        self._groups: dict[tuple[str, str], dict[str, Holding]] = {}
        self._evicting: frozenset[str] = frozenset()
        self._position = -1
        state.pods.subscribe(self._count)

    def sync(self) -> None:
        """Read the registrations that changed, and count the pods on those nodes again."""
        table = self._state.nodes
        if table.log.end_of(_REGISTRATION) <= self._position:
            return
        logged = table.log.rows(self._position, _REGISTRATION)
        self._position = table.log.end
        self._grow(len(table.live), 1)
        rows = range(table.size) if logged is None else logged.tolist()
        changed = {row: now for row in rows if (now := self._source(row)) != self.registrations.get(row, ("", ""))[:2]}
        for row in changed:  # A node can move between rows, so all are cleared first.
            self._clear(row)
        for row, (node, text) in changed.items():
            if text:
                self._register(row, node, text)
        self.version += 1

    def set_names(self, names: ResourceNames) -> None:
        """Use other resource names, and count all pods again."""
        if names != self.names:
            self.names = names
            self._recount(self._state.pods)

    def set_evicting(self, uids: Collection[str]) -> None:
        """Count these pods as leaving, in place of those of the previous call."""
        before, self._evicting = self._evicting, frozenset(uids)
        self._recount(filter(None, map(self._state.pods.get, before ^ self._evicting)))

    def holding(self, pod: PodInfo) -> Holding | None:
        """Return what a pod holds, if anything."""
        group = self._groups.get((pod.namespace, pod.vgpu_group))
        return None if group is None else group.get(pod.uid)

    def group(self, pod: PodInfo) -> Collection[Holding]:
        """Return the holdings of the pod's group."""
        return self._groups.get((pod.namespace, pod.vgpu_group), {}).values() if pod.vgpu_group else ()

    def add(self, pod: PodInfo, *, evicted: bool = False) -> None:
        """Count a pod on its node. As in Volcano, a terminating pod holds nothing, unless it was evicted."""
        row = self._rows.get(pod.node_name)
        if row is None or pod.vgpu_shares is None or not (asks := asks_of(pod, self.names)):
            return
        leaving = evicted or pod.uid in self._evicting or (pod.terminating and pod.preempted)
        if pod.terminating and not leaving:
            return
        registration = self.registrations[row]
        named = _named_shares(pod.vgpu_shares, asks, registration)
        if shares := (_shares_everywhere(asks, registration) if named is None else named):
            holding = Holding(row, shares, leaving, known=named is not None)
            self._groups.setdefault((pod.namespace, pod.vgpu_group), {})[pod.uid] = holding
            self._apply(holding, 1)

    def remove(self, pod: PodInfo) -> None:
        """Stop counting a pod, if it is counted."""
        key = pod.namespace, pod.vgpu_group
        group = self._groups.get(key)
        if group is not None and (holding := group.pop(pod.uid, None)) is not None:
            self._apply(holding, -1)
            if not group:
                del self._groups[key]

    def _count(self, pod: PodInfo, sign: int) -> None:
        (self.add if sign > 0 else self.remove)(pod)

    def _recount(self, pods: Iterable[PodInfo]) -> None:
        for pod in pods:
            self.remove(pod)
            self.add(pod)

    def _apply(self, holding: Holding, sign: int) -> None:
        row = holding.row
        holding.add_to((self.leaving if holding.leaving else self.used)[:, row], sign)
        self.version += 1
        for counter, counted in ((self.leaving_rows, holding.leaving), (self.unknown_rows, not holding.known)):
            if counted:
                counter[row] += sign
                if not counter[row]:
                    del counter[row]

    def _source(self, row: int) -> tuple[str, str]:
        node = self._state.nodes.objects[row]
        text = "" if node is None else node.metadata.annotations.get(REGISTER, "")
        return (node.metadata.name, text) if node is not None and text else ("", "")

    def _clear(self, row: int) -> None:
        if (old := self.registrations.pop(row, None)) is not None:
            for pod in self._state.pods.on_node(old.node):
                self.remove(pod)
            del self._rows[old.node]
            self.refused.pop(row, None)
            self.cards[:, row] = self.counts[row] = 0

    def _register(self, row: int, node: str, text: str) -> None:
        try:
            cards = parse_cards(text)
        except RegistrationError as exc:
            cards, self.refused[row] = [], str(exc)
        self._grow(0, len(cards))
        for index, card in enumerate(cards):
            card_type = self.types.setdefault(card.type, len(self.types))
            self.cards[:, row, index] = card.slots, card.memory, card_type, hash(card.uuid)
        self.counts[row], self._rows[node] = len(cards), row
        self.registrations[row] = Registration(node, text, cards, {card.uuid: i for i, card in enumerate(cards)})
        self._recount(self._state.pods.on_node(node))

    def _grow(self, rows: int, cards: int) -> None:
        more_rows, more_cards = max(rows - self.cards.shape[1], 0), max(cards - self.cards.shape[2], 0)
        if more_rows or more_cards:
            padding = (0, 0), (0, more_rows), (0, more_cards)
            self.cards, self.used, self.leaving = (
                np.pad(one, padding) for one in (self.cards, self.used, self.leaving)
            )
            self.counts = np.pad(self.counts, (0, more_rows))


def _named_shares(text: str, asks: Sequence[Ask], node: Registration) -> tuple[tuple[int, int, int], ...] | None:
    """Return the shares in a pod's annotation, or None unless it names a card of the node for each that is requested.

    The pod's owner can edit the annotation but not the limits, so a share never counts as less than its limits.
    """
    asks, containers = [ask for ask in asks if ask.cards], parse_shares(text)
    if containers is None or len(containers) != len(asks):
        return None
    found = []
    for ask, shares in zip(asks, containers, strict=True):
        if len(shares) != ask.cards:
            return None
        for share in shares:
            if (index := node.indexes.get(share.uuid)) is None:
                return None
            memory = max(share.memory, ask.memory_of(node.cards[index].memory))
            found.append((index, memory, max(share.cores, ask.cores)))
    return tuple(found)


def _shares_everywhere(asks: Sequence[Ask], node: Registration) -> tuple[tuple[int, int, int], ...]:
    """Return the most that a pod can use of each card. Without the device plugin, a container gets no card."""
    asks = [ask for ask in asks if ask.handed_over]
    return tuple(
        (index, ask.memory_of(card.memory), ask.cores) for index, card in enumerate(node.cards) for ask in asks
    )
