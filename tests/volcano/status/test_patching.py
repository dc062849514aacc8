"""Conditional patches."""

import pytest

from scheduler.api.kinds import manifest_of
from scheduler.volcano.kinds import QUEUES
from scheduler.volcano.status.patching import create_if_missing, patch_status
from tests.fakes.volcano_status import StatusCluster


@pytest.mark.parametrize(("uid", "expected"), [("same", 6), ("replaced", 5)])
async def test_conflict_recomputes_the_patch_for_the_same_object_only(uid, expected):
    cluster = StatusCluster()
    known = manifest_of(cluster.put(QUEUES, "q", {"uid": "same"}, status={"n": 1}))
    cluster.put(QUEUES, "q", {"uid": uid}, status={"n": 5})
    await patch_status(cluster.handle.writer, QUEUES, known, lambda status: {"n": status["n"] + 1}, subresource=True)
    assert cluster.status(QUEUES, "q") == {"n": expected}


async def test_existing_object_is_not_overwritten():
    cluster = StatusCluster()
    queue = cluster.put(QUEUES, "q", spec={"weight": 5})
    await create_if_missing(cluster.handle.writer, QUEUES, {"metadata": {"name": "q"}})
    assert cluster.stored(QUEUES, "q") is queue
