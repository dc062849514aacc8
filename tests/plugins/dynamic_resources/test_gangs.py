"""Devices in the group transaction."""

from scheduler.client.errors import ApiError
from scheduler.devices.usage import HOLDS
from scheduler.volcano.kinds import POD_GROUPS
from tests.cycle.group.rig import GroupRig, member
from tests.fakes.devices import ClaimAccess, allocated, claim, device_class, gpus, resource_slice, user


class GangRig(ClaimAccess, GroupRig):
    def __init__(self, *counts):
        super().__init__(*[8] * len(counts))
        self.store(device_class(), *(resource_slice(f"n{index}", gpus(count)) for index, count in enumerate(counts)))

    def add_gpu_gang(self, name, size, shared=""):
        self.add_custom(POD_GROUPS, name, spec={"minMember": size})
        for index in range(size):
            own = f"{name}{index}"
            self.store(claim(shared or own))
            self.put(user(own, shared or own, builder=member(name, index).uid(own)))


async def test_a_gang_that_does_not_fit_leaves_its_devices_to_the_next():
    rig = GangRig(2, 1)
    rig.add_gpu_gang("a", 4)
    rig.add_gpu_gang("b", 3)
    await rig.turn()
    assert rig.bound() == {"b0", "b1", "b2"}
    assert sorted(device for index in range(3) for device in rig.devices(f"b{index}")) == [
        "n0/gpu-0",
        "n0/gpu-1",
        "n1/gpu-0",
    ]
    assert ([rig.devices(f"a{index}") for index in range(4)], list(rig.state.objects.all(HOLDS))) == ([[]] * 4, [])


async def test_a_waiting_gang_runs_once_devices_are_freed():
    rig = GangRig(2)
    rig.store(claim("old", status=allocated("n0", "gpu-0")))
    rig.add_gpu_gang("g", 2)
    await rig.turn()
    await rig.turn()
    sessions = len(rig.sessions)
    await rig.turn()
    assert (rig.bound(), len(rig.sessions)) == (set(), sessions)
    rig.store(claim("old"))
    await rig.turn()
    assert rig.bound() == {"g0", "g1"}


async def test_members_share_a_claim():
    rig = GangRig(1, 1)
    rig.add_gpu_gang("g", 3, shared="all")
    await rig.turn()
    assert {rig.node_of(f"g{index}") for index in range(3)} == {rig.devices("all")[0].partition("/")[0]}
    assert sorted(rig.consumers("all")) == ["g0", "g1", "g2"]


async def test_no_member_is_bound_if_one_claim_cannot_be_written():
    rig = GangRig(2)
    rig.add_gpu_gang("g", 2)
    send = rig.writer.send

    async def refuse(request):
        if (request.name, request.method) == ("g1", "PUT"):
            raise ApiError(422, "Invalid")
        return await send(request)

    rig.writer.send = refuse
    await rig.turn()
    await rig.scheduler.settle()
    assert rig.bound() == set()
    rig.writer.send = send
    await rig.turn()
    assert rig.bound() == {"g0", "g1"}


async def test_two_gangs_with_half_of_the_devices_each_do_not_block_each_other():
    rig = GangRig(2)
    for index, name in enumerate("ab"):
        rig.add_gpu_gang(name, 2)
        rig.store(claim(f"{name}0", status=allocated("n0", f"gpu-{index}", users=[f"{name}0"])))
    await rig.turn()
    await rig.turn()
    assert rig.bound() in ({"a0", "a1"}, {"b0", "b1"})
