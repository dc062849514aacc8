"""NodeResourcesFit prefers the fullest placement."""

from __future__ import annotations

import pytest

from tests.gangs.rig import IN_ONE_RACK, GangRig, machine, members, plain


@pytest.mark.parametrize(("running", "chosen"), [(0, "small"), (5, "large")])
async def test_the_placement_that_ends_up_fullest_wins(running, chosen):
    rig = GangRig(topology=True)
    rig.group("train", 2, **IN_ONE_RACK)
    rig.put(machine("large", 8, "r1"), machine("small", 4, "r2"))
    rig.put(*(plain(f"running{index}").on("large") for index in range(running)), *members("train", 2))
    await rig.run()
    assert (rig.node_of("train-0"), rig.node_of("train-1")) == (chosen, chosen)
