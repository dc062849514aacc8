"""Which Volcano Jobs a profile enqueues."""

import pytest

from scheduler.volcano.kinds import JOBS, POD_GROUPS
from scheduler.volcano.ownership import UNCLAIMED_AFTER
from tests.cycle.rig import Clock
from tests.fakes.volcano_status import StatusCluster
from tests.volcano.engine_harness import Bench, member

OWNER = {"ownerReferences": [{"apiVersion": "batch.volcano.sh/v1alpha1", "kind": "Job", "name": "a"}]}
META = {"name": "a", "namespace": "default"}


def bench_with_job(scheduler, *templates, name="volcano"):
    bench = Bench(4, name=name)
    bench.cache.clock = Clock()
    tasks = [{"template": {"spec": {"schedulerName": each}}} for each in templates]
    bench.put(JOBS, META, spec={"schedulerName": scheduler, "tasks": tasks})
    bench.put(POD_GROUPS, META | OWNER, spec={"minMember": 1})
    return bench


def phases(bench):
    return [job.phase for job in bench.run().jobs.values()]


@pytest.mark.parametrize(
    ("name", "scheduler", "templates", "ours"),
    [
        ("volcano", "", [""], True),
        ("volcano", "other", ["", "volcano"], True),
        ("volcano", "default-scheduler", [""], True),
        ("volcano", "volcano", ["other"], False),
        ("volcano", "default-scheduler", ["", "other"], False),
        ("berth", "volcano", ["berth"], True),
        ("berth", "berth", ["volcano"], False),
        ("berth", "default-scheduler", [""], False),
    ],
)
def test_the_schedulers_of_the_pods_decide(name, scheduler, templates, ours):
    assert phases(bench_with_job(scheduler, *templates, name=name)) == ["Inqueue"] * ours


def test_the_group_of_a_job_for_kube_scheduler_follows_its_pods():
    bench = bench_with_job("default-scheduler", "")
    bench.add(member("a0").scheduler("default-scheduler"))
    assert not bench.run().binds
    bench.add(member("a0", on="n0").scheduler("default-scheduler"))
    assert phases(bench) == ["Running"]


@pytest.mark.parametrize(
    ("name", "phase", "ours"), [("volcano", "", True), ("volcano", "Pending", False), ("berth", "", False)]
)
def test_a_job_that_no_volcano_answers_is_enqueued_late(name, phase, ours):
    bench = bench_with_job("other", "", name=name)
    assert not phases(bench)
    bench.cache.clock.advance(UNCLAIMED_AFTER - 1)
    bench.put(POD_GROUPS, META | OWNER, spec={"minMember": 1}, status={"phase": phase})
    assert not phases(bench)
    version = bench.cache.version
    bench.cache.clock.advance(1)
    assert (phases(bench), bench.cache.version > version) == (["Inqueue"] * ours, ours)
    bench.put(POD_GROUPS, META | OWNER, spec={"minMember": 1}, status={"phase": "Inqueue"})
    assert not phases(bench)


async def test_an_unclaimed_group_gets_no_phase_until_it_is_enqueued():
    cluster = StatusCluster()
    cluster.put(JOBS, "a", spec={"schedulerName": "other"})
    cluster.put(POD_GROUPS, "g", OWNER)
    await cluster.publish(jobs=cluster.job("Pending"))
    assert cluster.requests == []
    await cluster.publish(jobs=cluster.job("Inqueue"))
    assert cluster.status(POD_GROUPS, "g") == {"phase": "Inqueue"}
