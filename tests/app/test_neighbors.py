"""The set-up for sharing nodes."""

import asyncio

import pytest

from scheduler.app.neighbors import isolate_tenants, share_nodes
from scheduler.client.kinds import PODS
from scheduler.concurrency.allowance import is_time_shared
from tests.builders import node, pod
from tests.cycle.rig import Rig
from tests.cycle.rivals.rig import attempt, rival, yielding


@pytest.mark.parametrize(("seconds", "yields"), [(60, ["p"]), (0, [])])
async def test_a_timeout_of_zero_turns_off_yielding_but_not_the_reports(seconds, yields):
    rig = Rig()
    share_nodes(rig.scheduler, rig.handlers, rig.cluster.informer(PODS), seconds)
    rig.put(node("n").capacity(cpu="1"), rival("r"), pod("p").cpu("1"))
    await attempt(rig)
    assert yielding(rig) == yields
    rig.put(rival("r").on("n").condition("PodScheduled", "True"))
    await rig.scheduler.settle()
    assert bool(rig.notes("NodeOvercommitted")) is not bool(yields)


async def test_searches_outside_attempts_share_time_once_tenants_are_isolated():
    """An explanation runs in a task of the server, and other pods wait for it too."""

    async def in_a_task():
        return is_time_shared()

    rig = Rig()
    assert not await asyncio.create_task(in_a_task())
    isolate_tenants(rig.scheduler)
    assert await asyncio.create_task(in_a_task())
