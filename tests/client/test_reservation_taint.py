"""A reservation is written without losing any other writer's taint."""

import pytest

from scheduler.api.reservation import KEY, is_owned_by, taint_for
from scheduler.client.errors import ApiError
from scheduler.client.kinds import NODES
from scheduler.client.memory import MemoryCluster
from scheduler.client.objectwriter import ObjectWriter
from scheduler.client.reservation_taint import write_reservation
from tests.builders import node

OURS = taint_for("berth", "0123abcd-0000")


def writer_with(cluster, *, interruptions=0):
    """Return a writer between whose read and write somebody adds a taint, that many times."""
    left = list(range(interruptions))

    async def send(request):
        if request.method == "PATCH" and left:
            builder = node("n")
            for taint in (*keys(cluster), f"theirs-{left.pop()}"):
                builder = builder.taint(taint)
            cluster.put(builder.build())
        return cluster.send(request)

    return ObjectWriter(send)


def keys(cluster):
    return [taint.key for taint in cluster.get(NODES, "", "n").spec.taints]


async def test_a_taint_that_is_added_meanwhile_stays():
    cluster = MemoryCluster([node("n").taint("first").build()])
    assert await write_reservation(writer_with(cluster, interruptions=1), "n", OURS, ["berth"])
    assert keys(cluster) == ["first", "theirs-0", KEY]
    assert not await write_reservation(writer_with(cluster), "n", OURS, ["berth"])
    assert await write_reservation(writer_with(cluster), "n", None, ["berth"])
    assert keys(cluster) == ["first", "theirs-0"]


async def test_a_node_that_keeps_changing_is_an_error():
    cluster = MemoryCluster([node("n").build()])
    with pytest.raises(ApiError, match="Precondition failed"):
        await write_reservation(writer_with(cluster, interruptions=5), "n", OURS, ["berth"])


@pytest.mark.parametrize("taint", [None, taint_for("berth-batch", "0123abcd")])
async def test_another_releases_reservation_is_neither_lifted_nor_replaced(taint):
    cluster = MemoryCluster([node("n").taint(KEY, OURS.value).build()])
    assert not await write_reservation(writer_with(cluster), "n", taint, ["berth-batch"])
    assert cluster.get(NODES, "", "n").spec.taints == (OURS,)


async def test_a_deleted_node_needs_no_write():
    assert not await write_reservation(writer_with(MemoryCluster()), "n", OURS, ["berth"])


@pytest.mark.parametrize("name", ["berth", "a.b-c", "x" * 54, "x" * 253, "Not_A/Label"])
def test_the_value_is_valid_and_names_only_its_scheduler(name):
    taint = taint_for(name, "not a UUID")
    assert len(taint.value) <= 63
    assert taint.value.replace("_", "").replace(".", "").replace("-", "").isalnum()
    assert (is_owned_by(taint, [name]), is_owned_by(taint, [name + "x", name[:-1]])) == (True, False)
