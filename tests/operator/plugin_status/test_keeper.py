"""When a status is written."""

import pytest

from scheduler.operator.plugin_status.groups import GroupStatus
from tests.contrib.coscheduling.rig import pod, stored


@pytest.fixture
def keeper(bench):
    return bench.follow(GroupStatus(bench.handle))


@pytest.mark.usefixtures("keeper")
async def test_a_correct_status_is_not_written(bench):
    bench.put("g", {"minMember": 1}, {"phase": "Pending", "running": 0})
    await bench.status("g")
    assert bench.patches == []


async def test_another_controllers_status_stands_until_the_pods_change(bench, keeper):
    bench.put("g", {"minMember": 1})
    await bench.status("g")
    bench.put("g", {"minMember": 1}, {"phase": "Running", "running": 7})
    assert await bench.status("g") == {"phase": "Running", "running": 7}
    keeper.on_pod(None, stored(pod("p", "g", phase="Running")))
    await bench.status("g")
    assert bench.patches == [{"phase": "Pending"}, {"running": 1}]


async def test_a_late_event_does_not_replace_a_newer_version(bench, keeper):
    first = bench.put("g", {"minMember": 1})
    await bench.status("g")
    keeper.on_object("ADDED", first)
    keeper.on_pod(None, stored(pod("p", "g")))
    assert await bench.status("g") == {"phase": "Scheduling"}


async def test_a_recreated_object_gets_a_status_again(bench, keeper):
    for _ in range(2):
        bench.put("g", {"minMember": 1})
        assert await bench.status("g") == {"phase": "Pending"}
        bench.cluster.delete(bench.resource, "default", "g")
    assert not keeper.objects


async def test_nothing_is_written_after_a_reset(bench, keeper):
    bench.put("g", {"minMember": 1})
    keeper.reset()
    assert not await bench.status("g")
