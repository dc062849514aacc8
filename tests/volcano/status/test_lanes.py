"""One namespace's status writes do not hold up another's."""

import asyncio
from functools import partial

from scheduler.client.workqueue import WORKERS
from scheduler.volcano.kinds import POD_GROUPS
from scheduler.volcano.model.result import JobResult, SessionResult
from scheduler.volcano.status.lanes import Lanes
from tests.fakes.volcano_status import StatusCluster


async def test_a_phase_is_written_while_another_namespace_hangs():
    cluster, release, written = StatusCluster(), asyncio.Event(), asyncio.Event()
    patch, jobs = cluster.handle.writer.patch, {}

    async def hanging(kind, namespace, *rest, **options):
        if namespace == "slow":
            await release.wait()
        await patch(kind, namespace, *rest, **options)
        written.set()

    cluster.handle.writer.patch = hanging
    for namespace, name in (*(("slow", f"g{number}") for number in range(100)), ("default", "g")):
        group, key = POD_GROUPS.read(cluster.put(POD_GROUPS, name, {"namespace": namespace})), f"{namespace}/{name}"
        jobs[key] = JobResult(key=key, group=group, queue="default", phase="Inqueue", ready=True)
    cluster.reporter.publish(SessionResult(jobs=jobs))
    await asyncio.wait_for(written.wait(), 30)
    assert cluster.status(POD_GROUPS, "g") == {"phase": "Inqueue"}
    release.set()
    await cluster.settle()


async def test_work_that_waits_for_a_slot_can_be_replaced_or_discarded():
    tasks, done, release = [], [], asyncio.Event()
    lanes = Lanes(lambda work: tasks.append(asyncio.create_task(work)))

    async def note(text):
        done.append(text)

    for number in range(2 * WORKERS):
        lanes.put(f"busy-{number}", f"hang {number}", release.wait)
    for key in ("replaced", "discarded"):
        lanes.put("other", key, partial(note, key))
    await asyncio.sleep(0)
    assert not done
    lanes.put("other", "replaced", partial(note, "new"))
    lanes.discard("discarded")
    release.set()
    while tasks:
        await tasks.pop()
    assert done == ["new"]
