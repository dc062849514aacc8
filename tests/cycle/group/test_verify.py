"""Resources are checked even when the filters do not run."""

import pytest

from scheduler.cycle.group.verify import verify
from scheduler.framework.cycle import Cycle
from tests.builders import node, pod
from tests.cycle.group.rig import GroupRig, member


@pytest.mark.parametrize(
    ("change", "reason"),
    [
        (pod("p").cpu("1").on("n0"), ""),
        (pod("p").cpu("1001m").on("n0"), "Insufficient cpu"),
        (pod("p").cpu("2").nominated("n0"), "Insufficient cpu"),
        (pod("p").cpu("2").nominated("n0").priority(-1), ""),
        (node("n0").capacity(cpu="2", pods="0"), "Too many pods"),
    ],
)
def test_resources(change, reason):
    rig = GroupRig(2)
    rig.put(change)
    cycle = Cycle(rig.state.info(member("g", 0).build()), rig.state, "volcano")
    assert verify(rig.profile, cycle, "n0", refilter=False) == reason
