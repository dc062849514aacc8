"""The GangScheduling plugin."""

from __future__ import annotations

import pytest

from scheduler.framework.cycle import Cycle
from scheduler.framework.status import Code
from scheduler.plugins.gang_scheduling import make
from tests.builders import info
from tests.cycle.rig import PROFILE, Rig
from tests.gangs.rig import GangRig, member, plain


def test_a_search_ends_once_min_count_is_out_of_reach():
    rig = GangRig()
    plugin, group = make(None, rig.scheduler.handle), rig.group("train", 3)
    assert plugin.placement_feasible(group, 1, 2) is None
    assert (
        plugin.placement_feasible(group, 1, 1).message == "minCount (3) cannot be satisfied: 1 scheduled, 1 remaining"
    )


def test_permit_fails_only_a_member_without_its_group():
    rig = GangRig()
    rig.group("train", 1)
    plugin, pods = make(None, rig.scheduler.handle), (plain("solo"), member("train-0"), member("gone-0"))
    statuses = [plugin.permit(Cycle(info(pod), rig.state, PROFILE), "a")[0] for pod in pods]
    assert [status and status.code for status in statuses] == [None, None, Code.ERROR]


def test_it_is_refused_without_its_gate():
    with pytest.raises(ValueError, match="GenericWorkload=true"):
        make(None, Rig().scheduler.handle)
