"""A stored attempt: the decision, and what its binding cycle adds later."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import pytest

from scheduler.cache.versions import Ledger
from scheduler.cycle.outcome import Failure
from scheduler.explain.recording.capture import details
from scheduler.explain.recording.packing import Packer
from scheduler.explain.recording.stored_attempt import FORGOTTEN, Record
from scheduler.framework.status import Code
from scheduler.framework.trace import Trace
from tests.builders import node, pod
from tests.cycle.rig import Rig

if TYPE_CHECKING:
    from scheduler.cycle.journal import Attempted
    from tests.builders import NodeBuilder, PodBuilder

NOW = 1_767_225_600.0
"""2026-01-01."""


class Keeper:
    """A journal that stores a record of every attempt."""

    def __init__(self) -> None:
        self.ledger = Ledger()
        self.packer = Packer(self.ledger)
        self.attempts: list[Attempted] = []
        self.records: list[Record] = []

    def attempted(self, attempt: Attempted) -> None:
        kept = None
        if attempt.decision is not None and attempt.decision.begun:
            kept = details(attempt, attempt.decision, self.ledger, self.packer)
        self.attempts.append(attempt)
        self.records.append(Record(len(self.records) + 1, NOW, attempt, kept))


async def recorded(*objects: NodeBuilder | PodBuilder) -> list[Record]:
    keeper = Keeper()
    rig = Rig(journal=keeper)
    rig.put(*objects)
    await rig.run()
    return keeper.records


def small(name: str) -> NodeBuilder:
    return node(name).capacity(cpu="2", pods="10")


async def test_summarizes_a_placed_pod() -> None:
    (record,) = await recorded(small("a"), small("b"), pod("p").uid("u").cpu("1"))
    summary = record.summary()
    assert (summary.id, summary.pod, summary.uid, summary.attempt) == (1, "default/p", "u", 1)
    assert (summary.result, summary.message) == ("Scheduled", "")
    assert summary.node in ("a", "b")
    assert (summary.nodes, summary.evaluated, summary.feasible) == (2, 2, 2)


async def test_the_time_is_the_start_of_the_attempt() -> None:
    keeper = Keeper()
    rig = Rig(journal=keeper)
    rig.put(small("a"), pod("p"))
    await rig.run()
    (attempt,) = keeper.attempts
    record = Record(1, NOW, attempt._replace(seconds=2.0), None)
    assert record.time == NOW - 2.0
    assert record.summary().time == "2025-12-31T23:59:58.000000Z"


async def test_summarizes_an_unschedulable_pod() -> None:
    (record,) = await recorded(small("a"), pod("p").cpu("9"))
    assert (record.result, record.node, record.feasible) == ("Unschedulable", "", 0)
    assert record.message.startswith("0/1 nodes are available: 1 Insufficient cpu.")
    assert record.was_rejected_by("NodeResourcesFit")
    assert not record.was_rejected_by("TaintToleration")


async def test_summarizes_a_pre_filter_rejection() -> None:
    (record,) = await recorded(small("a"), pod("p").volume("v", persistentVolumeClaim={"claimName": "none"}))
    assert (record.result, record.evaluated, record.feasible) == ("Unschedulable", 0, 0)
    assert record.was_rejected_by("VolumeBinding") or record.was_rejected_by("VolumeRestrictions")


class TestBindingCycle:
    """The binding cycle continues after the record is made, and its outcome shows in the record."""

    async def begun(self) -> Record:
        (record,) = await recorded(small("a"), pod("p"))
        return record

    async def test_an_unfinished_attempt_counts_as_scheduled(self) -> None:
        record = await self.begun()
        record.trace.ended = False
        assert record.result == "Scheduled"
        assert record.view().under_way

    @pytest.mark.parametrize(("turned_down", "result"), [(True, "Unschedulable"), (False, "Error")])
    async def test_a_binding_failure_becomes_the_result(self, turned_down: bool, result: str) -> None:
        record = await self.begun()
        record.trace.failure = (turned_down, "the server said no")
        assert (record.result, record.message) == (result, "the server said no")
        assert record.summary().result == result

    async def test_lists_steps_in_order(self) -> None:
        points = [step.point for step in (await self.begun()).view().steps]
        assert points == ["Reserve", "Bind"]

    async def test_a_plugin_that_fails_a_step_counts_as_rejecting_the_pod(self) -> None:
        record = await self.begun()
        record.trace = Trace()
        record.trace.step("Permit", 0.1, Code.SUCCESS, "Doorman")
        record.trace.step("Permit", 0.1, Code.UNSCHEDULABLE, "Gatekeeper", "not yet")
        assert record.was_rejected_by("Gatekeeper")
        assert not record.was_rejected_by("Doorman")


class TestMemory:
    async def test_size_includes_the_failure_message(self) -> None:
        placed, refused = await recorded(small("a"), pod("p").cpu("1").priority(1), pod("q").cpu("9"))
        assert refused.bytes - placed.bytes >= len(refused.message)

    async def test_size_includes_the_victims(self) -> None:
        def full(*sizes: str) -> list[PodBuilder]:
            return [pod(f"low{place}").uid(f"low{place}").on("a").cpu(size) for place, size in enumerate(sizes)]

        one = (await recorded(small("a"), *full("2"), pod("high").cpu("2").priority(9)))[0]
        two = (await recorded(small("a"), *full("1", "1"), pod("high").cpu("2").priority(9)))[0]
        assert two.bytes > one.bytes

    async def test_a_stripped_record_has_no_nodes_and_is_marked_incomplete(self) -> None:
        (record,) = await recorded(small("a"), pod("p"))
        whole = record.view()
        assert (whole.feasible.names, whole.incomplete) == (("a",), "")
        record.details, record.shed = None, True
        bare = record.view()
        assert (bare.feasible.names, bare.incomplete) == ((), FORGOTTEN)
        assert bare.summary == whole.summary
        assert bare.steps == whole.steps

    async def test_a_record_that_never_had_details_is_complete(self) -> None:
        (record,) = await recorded(small("a"), pod("p"))
        record.details = None
        assert record.view().incomplete == ""


async def test_stores_preemption_victims() -> None:
    records = await recorded(
        small("a"),
        pod("low").uid("low").on("a").cpu("2").priority(0),
        pod("high").uid("high").cpu("2").priority(9),
    )
    made_room = records[0].view().post_filter
    assert made_room is not None
    assert "low" in str(made_room.victims)
    assert records[0].summary().nominated_node == "a"


async def test_a_failure_without_a_decision_has_zero_node_counts() -> None:
    keeper = Keeper()
    rig = Rig(journal=keeper)
    rig.put(small("a"), pod("p"))
    await rig.run()
    (attempt,) = keeper.attempts
    failure: Any = Failure("SchedulerError", "it broke", frozenset())
    record = Record(2, NOW, attempt._replace(decision=None, failure=failure, node=""), None)
    assert (record.evaluated, record.feasible, record.nominated_path) == (0, 0, False)
    assert (record.result, record.message) == ("Error", "it broke")
    assert record.view().feasible.names == ()
