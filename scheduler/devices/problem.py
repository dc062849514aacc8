"""Reduces a node's devices to what a plan reads from them. Nodes with equal problems share one search.

A problem has no names and no attribute values: only which devices each request can have, which devices have equal
values, and what is left of counters and capacities. All sets of devices are masks over the node's devices.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from scheduler.devices.barriers import barred
from scheduler.devices.capacity import nanos
from scheduler.devices.masks import indices, mask_of
from scheduler.devices.picks import values_of
from scheduler.devices.pools import selects
from scheduler.devices.requests import AllocationError, UnusablePoolError
from scheduler.devices.usage import total_consumed

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable, Sequence

    from scheduler.api.node import Node
    from scheduler.devices.ledger import Ledger
    from scheduler.devices.matches import Matches
    from scheduler.devices.plan import Criteria, Plan
    from scheduler.devices.pools import PoolDevice, PoolView
    from scheduler.devices.usage import PoolUses, Usage

    Matcher = Callable[[Criteria, PoolView, int], Matches]
    """Returns a pool's matches, given the mask of the devices that matter."""

Amounts = tuple[tuple[int, tuple[int, ...]], ...]
"""For some devices, the index and an amount of each capacity, in billionths."""


class Offer(NamedTuple):
    """The candidates for one `Criteria`, and the capacity that they would give.

    Reaching one of `errors` ends the search. They include the `unknown` devices, whose selectors have not run. Only a
    request for all devices has `blocked` ones, which are in use, tainted or barred.
    """

    devices: int
    errors: int
    unknown: int
    blocked: int
    amounts: Amounts


class Values(NamedTuple):
    """The candidates that have an attribute: one mask for each value, and one for the values that cannot be read.

    A device with a list is in several `groups`. `failing` replaces `unreadable` where such a value is an error.
    """

    groups: tuple[int, ...]
    unreadable: int
    failing: int = 0


class Account(NamedTuple):
    """A pool's counters, and the index of its first device."""

    ledger: Ledger
    free: int
    offset: int


class Problem(NamedTuple):
    """The input of a search. `offers` and `values` follow the plan's criteria and attributes.

    `shared` are the candidates that allow multiple allocations, and `counted` those of them whose counters are already
    taken. `rooms` has the free capacity of the candidates for which it matters.
    """

    offers: tuple[Offer, ...]
    values: tuple[Values, ...]
    accounts: tuple[Account, ...]
    shared: int
    counted: int
    rooms: Amounts

    @property
    def size(self) -> int:
        """A measure of its memory, in units of about 100 bytes."""
        offers = sum([2 + len(offer.amounts) for offer in self.offers])
        return 8 + offers + 2 * len(self.rooms) + sum([len(values.groups) for values in self.values])


class _Stock(NamedTuple):
    """A pool on a node. Its masks are over the pool's own devices.

    `busy` are unavailable without admin access, `sharing` have shares, `here` are for this node, and `barred` are
    never allocated on it.
    """

    view: PoolView
    uses: PoolUses
    offset: int
    used: int
    busy: int
    sharing: int
    here: int
    barred: int


def problem_of(plan: Plan, node: Node, views: Sequence[PoolView], usage: Usage, match: Matcher) -> Problem:
    """Return a node's problem. Raises AllocationError if a request for all devices cannot be evaluated."""
    stocks, offset = [], 0
    for view in views:
        stocks.append(_stock(view, usage.of(view.id), offset, node))
        offset += len(view.devices)
    rooms: dict[int, tuple[int, ...]] = {}
    offers = tuple([_offer(criteria, stocks, match, rooms) for criteria in plan.criteria])
    candidates = shared = counted = 0
    for offer in offers:
        candidates |= offer.devices
    accounts = []
    for stock in stocks:
        layout, own = stock.view.layout, candidates >> stock.offset
        shared |= (layout.shared & own) << stock.offset
        if layout.ledger.consumers & own:
            counted |= (layout.shared & stock.sharing & own) << stock.offset
            accounts.append(Account(layout.ledger, _free_counters(stock), stock.offset))
    values = tuple([_values(name, stocks, candidates) for name in plan.attributes])
    return Problem(offers, values, tuple(accounts), shared, counted, tuple(rooms.items()))


def _stock(view: PoolView, uses: PoolUses, offset: int, node: Node) -> _Stock:
    whole = sharing = 0
    for name, own in uses.items():
        if (index := view.indices.get(name)) is not None:
            for use in own:
                if use.consumed is None:
                    whole |= 1 << index
                else:
                    sharing |= 1 << index
    here = (1 << len(view.devices)) - 1
    if view.layout.selects_nodes:
        here = mask_of(not each.slice.per_device_node_selection or selects(each.device, node) for each in view.devices)
    return _Stock(
        view,
        uses,
        offset,
        whole | sharing,
        whole | sharing & ~view.layout.shared,
        sharing,
        here,
        barred(view, uses, node),
    )


def _offer(criteria: Criteria, stocks: Sequence[_Stock], match: Matcher, rooms: dict[int, tuple[int, ...]]) -> Offer:
    """Return the offer, and add the free capacity of its devices to `rooms`."""
    needs_all = criteria.needs_all
    devices = errors = unknown = blocked = 0
    amounts = []
    for view, uses, offset, _, busy, sharing, here, never in stocks:
        taken = 0 if criteria.request.spec.admin_access else busy
        wanted = (1 << len(view.devices)) - 1 & ~(0 if needs_all else taken)
        if needs_all and view.state:
            raise UnusablePoolError(criteria.request, view)
        if not wanted:
            continue
        found = match(criteria, view, wanted)
        own, failed = found.suitable & wanted & here, (found.selector_errors | found.capacity_errors & here) & wanted
        if not needs_all:
            own &= ~(found.tainted | never)
        elif failed:
            raise AllocationError(f"a device of pool {view.id} cannot be evaluated")
        devices |= own << offset
        errors |= failed << offset
        unknown |= (wanted & ~found.known) << offset
        blocked |= (own & (taken | found.tainted | never)) << offset
        for index in indices(own & (view.layout.shared | sharing)) if found.amounts else ():
            if index in found.amounts:
                amounts.append((offset + index, found.amounts[index]))
                rooms[offset + index] = _room(view.devices[index], uses)
    return Offer(devices, errors | unknown, unknown, blocked, tuple(amounts))


def _room(entry: PoolDevice, uses: PoolUses) -> tuple[int, ...]:
    used = total_consumed(uses.get(entry.device.name, ()), entry)
    return tuple([nanos(each.value) - used.get(name, 0) for name, each in entry.device.capacity.items()])


def _free_counters(stock: _Stock) -> int:
    view, ledger = stock.view, stock.view.layout.ledger
    elsewhere = mask_of(device.name in stock.uses for device in view.others) if view.others else 0
    return ledger.full - sum([ledger.needs[index] for index in indices(stock.used | elsewhere << len(view.devices))])


def _values(name: str, stocks: Sequence[_Stock], candidates: int) -> Values:
    groups: dict[Hashable, int] = {}
    for stock in stocks:
        own = candidates >> stock.offset
        for value, devices in stock.view.remember(name, _by_value):
            if devices & own:
                groups[value] = groups.get(value, 0) | (devices & own) << stock.offset
    unreadable = groups.pop(None, 0)
    masks = tuple(dict.fromkeys(groups.values()))
    if unreadable and next(entry for stock in stocks for entry in stock.view.devices).rules.parsed_attributes:
        return Values(masks, 0, unreadable)
    return Values(masks, unreadable)


def _by_value(view: PoolView, name: str) -> tuple[tuple[Hashable, int], ...]:
    """Return each value of an attribute with its devices. None stands for all values that cannot be read."""
    groups: dict[Hashable, int] = {}
    for index, entry in enumerate(view.devices):
        if (values := values_of(entry, name)) is not None:
            for value in values or (None,):
                groups[value] = groups.get(value, 0) | 1 << index
    return tuple(groups.items())
