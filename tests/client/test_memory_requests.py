from scheduler.api.decode import decode_object
from scheduler.api.kinds import built_in
from scheduler.client.kinds import NODES
from scheduler.client.memory import MemoryCluster, MemoryWriter
from scheduler.client.objectwriter import ObjectWriter
from tests.fakes.kinds import NODE
from tests.fakes.writer_contract import check_writer


async def test_requests_behave_as_on_the_api_server():
    await check_writer(ObjectWriter(MemoryWriter(MemoryCluster()).send), "ns")


async def test_built_in_kinds_can_be_patched():
    cluster = MemoryCluster([decode_object(NODE)])
    await ObjectWriter(MemoryWriter(cluster).send).patch(
        built_in("Node")[0], "", "n", {"spec": {"unschedulable": True}}
    )
    (node,) = cluster.list(NODES)
    assert (node.spec.unschedulable, node.status.allocatable) == (True, {"pods": "99"})
