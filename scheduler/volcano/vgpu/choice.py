"""Chooses a pod's cards on many nodes at once.

Source: checkNodeGPUSharingPredicateAndScore in volcano pkg/scheduler/api/devices/nvidia/vgpu/utils.go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np
import numpy.typing as npt

from scheduler.api import vgpu
from scheduler.volcano.vgpu.ledger import CORES, MEMORY, SLOTS, TYPE, UUID
from scheduler.volcano.vgpu.request import ALL_CORES

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence

    from scheduler.volcano.nodes.fit import Mask
    from scheduler.volcano.vgpu.ledger import Amounts
    from scheduler.volcano.vgpu.request import Ask, Restrictions

BINPACK: Final = "binpack"
SPREAD: Final = "spread"

_LAST: Final = np.iinfo(np.int64).max
_MAX_PERCENTAGE: Final = 1 << 20
"""More than fits on any card. It keeps the product with a card's memory within an int64."""


class Offer(NamedTuple):
    """The cards of some nodes as one pod sees them. `cards` and `used` are parts of the ledger's arrays.

    `allowed` has the conditions that do not depend on the container, each as bool[nodes, cards] with the words that
    complete "cards ...".
    """

    cards: Amounts
    used: Amounts
    allowed: Sequence[tuple[Mask, str]]


class Choice(NamedTuple):
    """For each node: whether the pod `fits`, and the sum of its cards' scores.

    `picks` has the card indexes of each container, as intp[nodes, cards]. They mean nothing where the pod does not fit.
    `lacks` divides the other nodes by what they lack; it is filled only on request.
    """

    fits: Mask
    scores: npt.NDArray[np.float64]
    picks: list[npt.NDArray[np.intp]]
    lacks: list[tuple[Mask, str]]


def allowed_cards(cards: Amounts, types: Iterable[str], restrictions: Restrictions) -> Iterator[tuple[Mask, str]]:
    """Yield the conditions on a card's type and UUID, for `Offer.allowed`. `types` are the ledger's."""
    by_type = np.array([restrictions.allows_type(card_type) for card_type in types])
    named = restrictions.type_source
    yield by_type[cards[TYPE]], f"of a type that {named} allows" if named else "from NVIDIA"
    if len(restrictions.use_uuids):
        yield _among(cards[UUID], restrictions.use_uuids), f"that {vgpu.USE_UUID} allows"
    if len(restrictions.avoid_uuids):
        yield ~_among(cards[UUID], restrictions.avoid_uuids), f"that {vgpu.AVOID_UUID} allows"


def choose(offer: Offer, asks: Sequence[Ask], policy: str, *, explain: bool = False) -> Choice:
    """Give each container in turn the first cards, in the policy's order, that have room for it."""
    cards, used = offer.cards, offer.used
    nodes, width = cards.shape[1:]
    choice = Choice(np.ones(nodes, np.bool_), np.zeros(nodes), [], [])
    fits, scores, rows = choice.fits, choice.scores, np.arange(nodes)[:, None]
    for position, ask in enumerate(asks, 1):
        if not ask.cards or (position > 1 and not fits.any()):
            choice.picks.append(rows[:, :0])
            continue
        memory = ask.memory if ask.percentage is None else cards[MEMORY] * min(ask.percentage, _MAX_PERCENTAGE) // 100
        after = used[MEMORY] + memory
        conditions = [*offer.allowed, *_room(ask, cards, used, after)]
        usable = conditions[0][0]
        for condition, _ in conditions[1:]:
            usable = usable & condition
        order = np.where(usable, _order(used, policy), _LAST)
        picks = order.argmin(1)[:, None] if ask.cards == 1 else order.argsort(1, kind="stable")[:, : ask.cards]
        enough = usable[rows, picks[:, -1:]][:, 0] if ask.cards <= width else np.zeros(nodes, np.bool_)
        if explain and (failed := fits & ~enough).any():
            where = f" for vGPU container {position}" if len(asks) > 1 else ""
            choice.lacks.extend((mask, text + where) for mask, text in _lacks(ask, failed, cards, conditions))
        fits &= enough
        choice.picks.append(picks)
        if policy == BINPACK:  # Under spread, Volcano scores only cards without shares, after it has added the pod's.
            for points in (100 * (after[rows, picks] / np.maximum(cards[MEMORY][rows, picks], 1))).T:
                scores += points
        if position < len(asks):
            used = used.copy()
            used[SLOTS][rows, picks] += 1
            used[MEMORY][rows, picks] = after[rows, picks]
            used[CORES][rows, picks] += ask.cores
    return choice


def _among(values: Amounts, ordered: Amounts) -> Mask:
    found: Mask = ordered.take(ordered.searchsorted(values), mode="clip") == values
    return found


def _room(ask: Ask, cards: Amounts, used: Amounts, memory_after: Amounts) -> Iterator[tuple[Mask, str]]:
    yield used[SLOTS] < cards[SLOTS], "with a free share"
    size = f"{ask.memory} of" if ask.percentage is None else f"{ask.percentage}% of the"
    yield memory_after <= cards[MEMORY], f"with {size} memory free"
    # Even a container that asks for no cores cannot use a card whose cores are all taken.
    yield used[CORES] <= ALL_CORES - max(ask.cores, 1), f"with {ask.cores or 'any'} cores free"
    if ask.cores == ALL_CORES:
        yield used[SLOTS] == 0, f"unshared, as {ALL_CORES} cores require"


def _order(used: Amounts, policy: str) -> Amounts:
    """Return sort keys for the cards. Among equals, the lowest index goes first."""
    keys: Amounts = (
        -used[MEMORY] if policy == BINPACK else used[SLOTS] if policy == SPREAD else -np.arange(used.shape[2])
    )
    return keys


def _lacks(
    ask: Ask, failed: Mask, cards: Amounts, conditions: Sequence[tuple[Mask, str]]
) -> Iterator[tuple[Mask, str]]:
    """Yield the failed nodes by the first condition after which too few cards remain."""
    few = "had no vGPU card" if ask.cards == 1 else f"had fewer than {ask.cards} vGPU cards"
    remaining = cards[TYPE] > 0
    for condition, words in ((remaining, ""), *conditions):
        remaining = remaining & condition
        if (short := failed & (remaining.sum(1) < ask.cards)).any():
            yield short, f"{few} {words}".rstrip()
            failed = failed & ~short
