"""Finds the first solution of a `Problem` in kube-scheduler's order, or the error that kube-scheduler meets before it.

It walks the same tree as `walk.py`, and skips only branches that hold neither a solution nor an error:

- those that counting proves hopeless, looking no further than the next request that can raise an error;
- those that reach a request in a state that has already failed, as when equal requests swap their devices;
- those that differ from a failed one only in a device that no request can tell from the other.
"""

from __future__ import annotations

import inspect
from functools import partial
from operator import sub
from typing import TYPE_CHECKING, Final, NamedTuple

import msgspec

from scheduler.devices.constraints import Allowed, Constraints
from scheduler.devices.counting import Need, is_hopeless
from scheduler.devices.masks import indices, union_of
from scheduler.devices.requests import MAX_RESULTS, TOO_MANY_DEVICES, TOO_MANY_REQUESTS, TooManyDevicesError

if TYPE_CHECKING:
    from collections.abc import Callable, Generator, Hashable

    from scheduler.devices.plan import Option, Plan
    from scheduler.devices.problem import Problem

    _Branch = Generator[None, None, bool]

_TRIES_PER_TICK: Final = 256
_TRIES_PER_COUNT: Final = 4
"""After a count that proved nothing, the next waits for this many tries for each request that it covered."""
_LOOKAHEAD: Final = 64
_FAILURE_WORDS: Final = 1 << 20
"""The memory for the states that have failed, in words of 8 bytes."""

Pick = tuple["Option", int]
"""A request, and the index of a device."""


class _State(msgspec.Struct, frozen=True, gc=False):
    """The result of the picks so far.

    `taken` has the devices that all claims have taken, `own` those that the current claim has, even passively, and
    `size` the number of its picks. `free` follows the problem's accounts, and `rooms` its rooms.
    """

    taken: int
    own: int
    size: int
    free: tuple[int, ...]
    rooms: tuple[tuple[int, ...], ...]
    allowed: Allowed


class _Effects(NamedTuple):
    """A device's account, need and guards, which are 0 without counters."""

    account: int
    need: int
    guards: int


class Outcome(NamedTuple):
    """The devices in the order of their requests, or None.

    An `error` with a `culprit` is about that device, and its text does not name the claim. `attribute` is set if a
    constraint cannot read the device's value of it.
    """

    picks: tuple[Pick, ...] | None = None
    error: str = ""
    culprit: Pick | None = None
    attribute: str = ""


class _DeviceError(Exception):
    """The search reached a device that it cannot evaluate, or that a request for all devices cannot add."""

    def __init__(self, option: Option, device: int, attribute: str = "") -> None:
        self.outcome = Outcome(None, "a device cannot be evaluated", (option, device), attribute)


class Solver:
    """One search, which can be interrupted and continued. `end` limits it to the plan's first steps."""

    def __init__(self, plan: Plan, problem: Problem, end: int | None = None) -> None:
        self._plan = plan
        self._problem = problem
        self._steps = plan.steps[:end]
        self._offers = problem.offers
        self._candidates = union_of(offer.devices for offer in problem.offers)
        self._constraints = Constraints(plan.constraints, problem.values, self._candidates.bit_length())
        self._exclusive = ~problem.shared
        self._refunds = any(account.ledger.refunds for account in problem.accounts)
        slots = {device: slot for slot, (device, _) in enumerate(problem.rooms)}
        self._amounts = [{device: (slots[device], own) for device, own in each.amounts} for each in problem.offers]
        self._effects: dict[int, _Effects] = {}
        self._twins: dict[int, int] = {}
        self._failures: set[Hashable] = set()
        self._picks: list[Pick] = []
        self._horizons = self._find_horizons()
        self._possible = -1
        self._next_count = 0
        self._outcome: Outcome | None = None
        self._work = self._search()
        self.tries = 0
        """How many devices the search has tried to add."""

    @property
    def interrupted(self) -> bool:
        """Whether the search has started, and can be continued."""
        return inspect.getgeneratorstate(self._work) == inspect.GEN_SUSPENDED

    def run(self, tick: Callable[[], None]) -> Outcome:
        """Return the outcome, calling `tick` regularly. If that raises, the next call continues the search."""
        for _ in self._work:
            tick()
        assert self._outcome is not None
        return self._outcome

    def _search(self) -> Generator[None, None, None]:
        problem = self._problem
        free, rooms = tuple([each.free for each in problem.accounts]), tuple([room for _, room in problem.rooms])
        state = _State(0, 0, 0, free, rooms, self._constraints.start)
        if not self._horizons:
            self._outcome = Outcome(error=TOO_MANY_DEVICES)
            return
        self._possible = self._fitting(state)
        try:
            found = not self._is_hopeless([], 0, state, self._possible) and (yield from self._step(0, state))
        except _DeviceError as exc:
            self._outcome = exc.outcome
        except TooManyDevicesError:
            self._outcome = Outcome(error=TOO_MANY_DEVICES)
        except RecursionError:
            self._outcome = Outcome(error=TOO_MANY_REQUESTS)
        else:
            self._outcome = Outcome(tuple(reversed(self._picks)) if found else None)

    # The search proper. Each generator returns whether everything from its position on was allocated.

    def _step(self, index: int, state: _State) -> _Branch:
        if index == len(self._steps):
            return True
        options, claim, opens_claim, open_constraints = self._steps[index]
        if opens_claim:
            state = _State(state.taken, 0, 0, state.free, state.rooms, state.allowed)
        allowed = [state.allowed[number] for number in open_constraints]
        key = index, state.taken, state.own, state.size, state.free, state.rooms, *allowed
        if key in self._failures:
            return False
        too_many = 0
        for option in options:
            offer = self._offers[option.criteria]
            needed = option.count or offer.devices.bit_count()
            if needed > MAX_RESULTS - state.size:
                too_many += 1
                continue
            try:
                if option.count:
                    devices = offer.devices if option.passive else offer.devices & self._possible
                    branch = self._pick(option, devices | offer.errors, needed, state)
                else:
                    branch = self._pick_all(option, state)
                if (yield from branch):
                    return True
            except TooManyDevicesError:
                too_many += 1
        if too_many == len(options) and not (opens_claim and claim):
            raise TooManyDevicesError
        if len(self._failures) * (32 + len(state.rooms) + len(key)) >= _FAILURE_WORDS:
            self._failures.clear()
        self._failures.add(key)
        return False

    def _pick(self, option: Option, rest: int, needed: int, state: _State) -> _Branch:
        errors = self._offers[option.criteria].errors | self._constraints.failing(option.constraints)
        rest &= ~self._excluded(option, state)
        for number in option.constraints:
            rest &= state.allowed[number] | errors
        counted = False
        while rest.bit_count() >= needed or rest & errors:
            bit = rest & -rest
            rest ^= bit
            device = bit.bit_length() - 1
            if bit & errors:
                self._raise_if_reached(option, device, state)
                continue
            self.tries += 1
            if not self.tries % _TRIES_PER_TICK:
                yield
            after = self._take(option, device, state)
            if after is None:
                continue
            if needed > 1:
                branch = self._pick(option, rest, needed - 1, after)
            else:
                branch = self._step(option.step + 1, after)
            if (yield from branch):
                self._picks.append((option, device))
                return True
            if rest and not bit & state.taken:
                rest &= ~self._twins_of(device) | state.taken
            if rest and not counted and self.tries >= self._next_count and self._horizons[option.step] > option.step:
                counted = True
                fitting, exclusive = self._fitting(state), not option.admin and not rest & self._problem.shared
                need = Need(rest if option.passive else rest & fitting, needed, exclusive, option.constraints)
                if self._is_hopeless([need], option.step + 1, state, fitting):
                    return False
        return False

    def _pick_all(self, option: Option, state: _State) -> _Branch:
        offer = self._offers[option.criteria]
        for device in indices(offer.devices):
            if (offer.blocked | self._excluded(option, state)) >> device & 1:
                return False
            if (obstacle := self._constraints.obstacle(state.allowed, option.constraints, device)) is not None:
                if not option.passive and self._charge(device, state) is None:
                    return False
                raise _DeviceError(option, device, self._unreadable(obstacle, device))
            if (after := self._take(option, device, state)) is None:
                return False
            state = after
        self.tries += 1
        if not self.tries % _TRIES_PER_TICK:
            yield
        if not offer.devices or not (yield from self._step(option.step + 1, state)):
            return False
        self._picks += [(option, device) for device in indices(offer.devices)][::-1]
        return True

    def _excluded(self, option: Option, state: _State) -> int:
        return (state.own if option.admin else state.own | state.taken) & self._exclusive

    def _raise_if_reached(self, option: Option, device: int, state: _State) -> None:
        """Raise a device's error. That of a constraint is raised only if all earlier checks pass."""
        if self._offers[option.criteria].errors >> device & 1:
            raise _DeviceError(option, device)
        obstacle = self._constraints.obstacle(state.allowed, option.constraints, device)
        if (attribute := self._unreadable(obstacle, device)) and self._take(option, device, state) is not None:
            raise _DeviceError(option, device, attribute)

    def _unreadable(self, constraint: int | None, device: int) -> str:
        """Return the attribute of a constraint if its value on a device is an error, or else ""."""
        if constraint is None or not self._constraints.failing([constraint]) >> device & 1:
            return ""
        return list(self._plan.attributes)[self._plan.constraints[constraint].attribute]

    def _take(self, option: Option, device: int, state: _State) -> _State | None:
        """Return the state with one more device, or None if a counter or its capacity does not suffice."""
        free, rooms, allowed = state.free, state.rooms, state.allowed
        if free and not option.passive:
            if (charged := self._charge(device, state)) is None:
                return None
            free = charged
        bit = 1 << device
        if rooms and (share := self._amounts[option.criteria].get(device)) is not None:
            slot, amounts = share
            left = tuple(map(sub, rooms[slot], amounts))
            if min(left) < 0:
                return None
            if not bit & self._exclusive:
                rooms = (*rooms[:slot], left, *rooms[slot + 1 :])
        if option.constraints:
            allowed = self._constraints.after(allowed, option.constraints, device)
        return _State(
            state.taken if option.passive else state.taken | bit, state.own | bit, state.size + 1, free, rooms, allowed
        )

    def _charge(self, device: int, state: _State) -> tuple[int, ...] | None:
        """Return the counters after a pick, or None if one is overdrawn. A shared device takes them only once."""
        account, need, guards = self._effects_of(device)
        free = state.free
        if not guards or (self._problem.counted | state.taken & self._problem.shared) >> device & 1:
            return free
        left = free[account] - need
        return (*free[:account], left, *free[account + 1 :]) if left & guards == guards else None

    def _effects_of(self, device: int) -> _Effects:
        if (effects := self._effects.get(device)) is not None:
            return effects
        charge = 0, 0, 0
        for index, (ledger, _, offset) in enumerate(self._problem.accounts):
            if device >= offset and ledger.consumers >> (device - offset) & 1:
                charge = index, ledger.needs[device - offset], ledger.guards
        effects = self._effects[device] = _Effects(*charge)
        return effects

    # Skipping branches.

    def _find_horizons(self) -> list[int]:
        """Return for each step the first one from there that can raise an error, or [] if a claim is too large."""
        horizons: list[int] = []
        fewest = most = 0
        for index, (options, _, opens_claim, _) in enumerate(self._steps):
            if opens_claim:
                fewest = most = 0
            counts, risky = [], not options
            for option in options:
                offer = self._offers[option.criteria]
                counts.append(option.count or offer.devices.bit_count())
                failing = self._constraints.failing(option.constraints) if option.count else -1
                risky = risky or bool(offer.errors or (option.constraints and offer.devices & failing))
            fewest, most = fewest + min(counts, default=0), most + max(counts, default=0)
            if fewest > MAX_RESULTS:
                return []
            if risky or most > MAX_RESULTS:
                horizons += [index] * (index + 1 - len(horizons))
        return horizons + [len(self._steps)] * (len(self._steps) + 1 - len(horizons))

    def _is_hopeless(self, current: list[Need], start: int, state: _State, fitting: int) -> bool:
        """Count the devices for the rest of the current request, and for the steps from `start` to the horizon."""
        end = min(self._horizons[start], start + _LOOKAHEAD)
        needs = current + [self._need(step.options, state, fitting) for step in self._steps[start:end]]
        most = partial(self._most, state.free) if state.free and not self._refunds else int.bit_count
        if is_hopeless(needs, self._plan.constraints, self._problem.values, most):
            return True
        self._next_count = self.tries + _TRIES_PER_COUNT * (len(needs) + 4)
        return False

    def _need(self, options: tuple[Option, ...], state: _State, fitting: int) -> Need:
        """Return a need that is met whenever one of a request's alternatives is."""
        union, fewest, admin, common = 0, MAX_RESULTS, False, None
        for option in options:
            offer = self._offers[option.criteria]
            devices = offer.devices if option.passive else offer.devices & fitting
            devices &= ~(offer.blocked | (0 if option.admin else state.taken & self._exclusive))
            for number in option.constraints:
                devices &= state.allowed[number]
            if devices.bit_count() >= (needed := option.count or offer.devices.bit_count() or 1):
                union, fewest, admin = union | devices, min(fewest, needed), admin or option.admin
                common = option.constraints if common is None else tuple({*common} & {*option.constraints})
        return Need(union, fewest, not admin and not union & self._problem.shared, common or ())

    def _fitting(self, state: _State) -> int:
        """Return a mask without the unshared candidates for which the counters no longer suffice."""
        lost = 0
        for (ledger, _, offset), free in zip(self._problem.accounts, state.free, strict=True):
            own = (self._candidates & self._exclusive) >> offset
            lost |= 0 if self._refunds else (own ^ ledger.fitting(own, free)) << offset
        return ~lost

    def _most(self, free: tuple[int, ...], devices: int) -> int:
        total = devices.bit_count()
        for (ledger, _, offset), left in zip(self._problem.accounts, free, strict=True):
            own = devices >> offset & ledger.consumers
            total -= own.bit_count() - ledger.most(own, left)
        return total

    def _twins_of(self, device: int) -> int:
        """Return the devices that can take a device's place. There are none if the order of the picks matters."""
        twins = self._twins.get(device)
        if twins is None:
            twins = self._twins[device] = self._find_twins(device)
        return twins

    def _find_twins(self, device: int) -> int:
        problem = self._problem
        twins = self._candidates & self._exclusive & ~sum([1 << index for index, _ in problem.rooms])
        ordered = self._refunds or self._horizons[0] < len(self._steps) or any(v.unreadable for v in problem.values)
        if ordered or not twins >> device & 1:
            return 0
        masks = [mask for offer in self._offers for mask in (offer.devices, offer.blocked)]
        for mask in (*masks, *(group for values in problem.values for group in values.groups)):
            twins &= mask if mask >> device & 1 else ~mask
        for other in indices(twins) if problem.accounts else ():
            if self._effects_of(other) != self._effects_of(device):
                twins ^= 1 << other
        return twins
