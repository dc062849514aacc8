from __future__ import annotations

import asyncio

import pytest

from scheduler.client.slots import Rank, Slots


async def settle():
    for _ in range(5):
        await asyncio.sleep(0)


class Holders:
    """Tasks that hold a slot until they are let go; ``order`` says who got one when."""

    def __init__(self, slots):
        self.slots = slots
        self.order = []
        self.gates = {}
        self.tasks = {}

    def ask(self, name, rank):
        self.gates[name] = asyncio.Event()

        async def hold():
            async with self.slots.slot(rank):
                self.order.append(name)
                await self.gates[name].wait()

        self.tasks[name] = asyncio.create_task(hold())

    async def ungated_pods(self, *names):
        for name in names:
            self.gates[name].set()
        await settle()


async def test_no_more_than_the_limit_hold_slots_at_once():
    holders = Holders(Slots(2))
    for name in "abc":
        holders.ask(name, Rank.BIND)
    await settle()
    assert holders.order == ["a", "b"]
    await holders.ungated_pods("a")
    assert holders.order == ["a", "b", "c"]
    await holders.ungated_pods("b", "c")
    assert holders.slots.held == 0


async def test_a_freed_slot_goes_to_a_bind_before_older_events_and_patches():
    holders = Holders(Slots(1))
    for name, rank in [("first", Rank.EVENT), ("event", Rank.EVENT), ("patch", Rank.STATUS), ("bind", Rank.BIND)]:
        holders.ask(name, rank)
    await settle()
    await holders.ungated_pods("first", "bind", "patch", "event")
    assert holders.order == ["first", "bind", "patch", "event"]


async def test_reserved_slots_are_for_binds_only():
    holders = Holders(Slots(2, reserved=1))
    for name, rank in [("e1", Rank.EVENT), ("e2", Rank.EVENT), ("b", Rank.BIND)]:
        holders.ask(name, rank)
    await settle()
    assert holders.order == ["e1", "b"]
    await holders.ungated_pods("e1", "b", "e2")
    assert holders.order == ["e1", "b", "e2"]


@pytest.mark.parametrize("at", ["while waiting", "as the slot is handed over"])
async def test_whoever_is_cancelled_leaves_no_slot_held(at):
    slots = Slots(1)
    holders = Holders(slots)
    for name in "abc":
        holders.ask(name, Rank.BIND)
    await settle()
    if at == "while waiting":
        holders.tasks["b"].cancel()
        await settle()
        await holders.ungated_pods("a")
    else:
        holders.gates["a"].set()
        await asyncio.sleep(0)  # a goes on: b's turn is set, and b has not run yet
        holders.tasks["b"].cancel()
        await settle()
    assert holders.order == ["a", "c"]
    await holders.ungated_pods("c")
    assert slots.held == 0


def test_reserving_all_slots_is_refused():
    with pytest.raises(ValueError, match="cannot reserve 4 of 4 slots"):
        Slots(4, reserved=4)


async def test_a_holder_and_its_waiters_can_be_cancelled_together():
    slots = Slots(1)
    holders = Holders(slots)
    for name in "abc":
        holders.ask(name, Rank.BIND)
    await settle()
    for task in holders.tasks.values():
        task.cancel()
    results = await asyncio.gather(*holders.tasks.values(), return_exceptions=True)
    assert [type(result) for result in results] == [asyncio.CancelledError] * 3
    assert slots.held == 0


def fill(slots, namespace, rank=Rank.BIND):
    """Take and return all slots that a namespace can get now."""
    taken = []
    while (slot := slots.slot(rank, namespace)).take():
        taken.append(slot)
    return taken


def grow(slots, namespace, rank=Rank.BIND):
    """Complete the writes of a long, healthy burst at once. Return those that are in flight at its end."""
    held = fill(slots, namespace, rank)
    for _ in range(500):
        held.pop(0).release()
        held += fill(slots, namespace, rank)
    return held


@pytest.mark.looptime
class TestNamespaces:
    @pytest.fixture
    def slots(self):
        return Slots(192, reserved=96)

    async def test_the_window_doubles_with_each_round_trip_and_leaves_a_third_to_others(self, slots):
        held, sizes = fill(slots, "a"), []
        for _ in range(6):
            sizes.append(len(held))
            for _ in range(sizes[-1]):
                held.pop(0).release()
                held += fill(slots, "a")
        assert sizes == [8, 16, 32, 64, 128, 128]
        assert [len(fill(slots, "b", rank)) for rank in Rank] == [8] * 4

    async def test_other_writes_than_binds_leave_room_too(self, slots):
        assert len(grow(slots, "a", Rank.STATUS)) == 32
        assert [len(fill(slots, name, Rank.STATUS)) for name in "bcdefghij"] == [8] * 8 + [0]
        assert len(grow(slots, "a")) == 32

    async def test_a_trickle_does_not_open_the_window(self, slots):
        for _ in range(100):
            async with slots.slot(Rank.BIND, "a"):
                pass
        assert len(fill(slots, "a")) == 8

    async def test_an_idle_lane_starts_again(self, slots):
        for slot in grow(slots, "a"):
            slot.release()
        await asyncio.sleep(6)
        assert len(fill(slots, "a")) == 8

    @pytest.mark.parametrize(("namespaces", "share"), [(1, 24), (3, 8), (20, 2)])
    async def test_slow_lanes_share_a_few_slots_even_if_their_writes_succeed(self, slots, namespaces, share):
        async def write(namespace):
            async with slots.slot(Rank.BIND, namespace):
                await asyncio.sleep(10)

        writes = [asyncio.create_task(write(str(name))) for name in range(namespaces) for _ in range(12 * share)]
        await asyncio.sleep(45)
        assert slots.held == namespaces * share
        await asyncio.gather(*writes)
        assert slots.held == 0

    async def test_a_lane_stays_slow_until_its_stalled_writes_have_ended(self, slots):
        stalled = fill(slots, "a")
        await asyncio.sleep(2)
        prompt = grow(slots, "a")
        assert slots.held == 24
        for slot in stalled + prompt:
            slot.release()
        assert len(grow(slots, "a")) == 128

    async def test_namespaces_take_turns(self):
        slots, order = Slots(1), []

        async def write(namespace):
            async with slots.slot(Rank.BIND, namespace):
                order.append(namespace)
                await asyncio.sleep(0)

        await asyncio.gather(*map(write, "aaaabbc"))
        assert "".join(order) == "aabcaba"
