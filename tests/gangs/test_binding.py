"""No member is bound before the gang has passed PreBind, and a partly bound gang is completed."""

from __future__ import annotations

from scheduler.client.errors import ApiError
from scheduler.client.memory import MemoryWriter
from scheduler.framework.interface import PreBindPlugin
from scheduler.framework.status import error
from tests.cycle.rig import PROFILE
from tests.gangs.rig import GangRig, machine, members, plain


class Refusing(MemoryWriter):
    refused = "train-1"

    def bind_soon(self, *_):
        return False

    async def bind(self, namespace, name, uid, node):
        if name == self.refused:
            raise ApiError(403, "Forbidden", "denied by a webhook")
        await super().bind(namespace, name, uid, node)


class Failing(PreBindPlugin):
    name = "Failing"

    def __init__(self, pod):
        self.pod = pod

    async def pre_bind(self, cycle, node):
        return error("no volume") if cycle.pod.name == self.pod else None


async def partly_bound():
    rig = GangRig(writer=Refusing)
    rig.group("train", 2)
    rig.put(machine("a", 2), *members("train", 2), plain("stranger"))
    await rig.run()
    return rig


async def test_the_node_of_a_failed_bind_is_held_until_the_retry():
    rig = await partly_bound()
    assert rig.bound() == {"train-0": "a"}
    rig.writer.refused = ""
    await rig.retry()
    assert set(rig.bound()) == {"train-0", "train-1"}


async def test_a_member_that_can_never_be_bound_stops_holding_its_node():
    rig = await partly_bound()
    for _ in range(8):
        await rig.retry()
    assert set(rig.bound()) == {"train-0", "stranger"}


async def test_a_failed_pre_bind_binds_no_member():
    rig, plugin = GangRig(), Failing("train-1")
    rig.scheduler.profiles[PROFILE].pre_bind.append(plugin)
    rig.group("train", 2)
    rig.put(machine("a", 3), *members("train", 3))
    await rig.run()
    assert (rig.bound(), dict(rig.state.assumed)) == ({}, {})
    assert "member default/train-1" in rig.message("train-0")
    plugin.pod = ""
    await rig.retry()
    assert len(rig.bound()) == 3


async def test_a_surplus_member_fails_alone():
    rig = GangRig()
    rig.scheduler.profiles[PROFILE].pre_bind.append(Failing("train-2"))
    rig.group("train", 2)
    rig.put(machine("a", 4), *members("train", 4))
    await rig.run()
    assert set(rig.bound()) == {"train-0", "train-1", "train-3"}
