"""The set-up for sharing nodes."""

import pytest

from scheduler.app.neighbors import share_nodes
from scheduler.client.kinds import PODS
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
