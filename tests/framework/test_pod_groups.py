"""Reading PodGroups and counting their members."""

from __future__ import annotations

import pytest

from scheduler.api.pod_groups import POD_GROUPS
from scheduler.framework.pod_groups import PodGroups
from scheduler.framework.status import PluginError
from tests.gangs.rig import GangRig, machine, member, members


def finished(name, phase):
    return member(name).on("a").set("status.phase", phase)


async def test_a_terminating_pod_is_no_member():
    rig = GangRig()
    rig.group("train", 2)
    rig.put(machine("a", 9), member("train-0").on("a"))
    rig.put(member("train-0").on("a").terminating(), member("train-1"))
    await rig.run()
    assert rig.where("train-1") == "gated"
    assert PodGroups(rig.state).scheduled(("default", "train")) == []


async def test_a_replacement_is_admitted_after_its_peers_succeeded():
    rig = GangRig()
    rig.group("train", 3)
    rig.put(machine("a"), finished("train-0", "Succeeded"), finished("train-1", "Failed"), member("train-3"))
    assert rig.where("train-3") == "gated"
    rig.put(finished("train-2", "Succeeded"))
    await rig.run()
    assert rig.node_of("train-3") == "a"


def test_succeeded_members_do_not_count_while_enough_others_exist():
    rig = GangRig()
    group = rig.group("train", 2)
    rig.put(finished("train-9", "Succeeded"), *members("train", 2))
    assert PodGroups(rig.state).minimum(group) == 2


def test_an_invalid_group_is_an_error_that_names_it():
    rig = GangRig()
    rig.cluster.put(POD_GROUPS.stored({"metadata": {"namespace": "default", "name": "train"}, "spec": {}}))
    groups = PodGroups(rig.state)
    with pytest.raises(PluginError, match=r"PodGroup default/train is invalid.*schedulingPolicy"):
        groups.get(("default", "train"))
    assert groups.last_known(("default", "train")) is None
