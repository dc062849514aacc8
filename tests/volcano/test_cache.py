"""The job cache follows events and decides which groups are ours."""

import pytest

from scheduler.api.volcano import SCHEDULER_NAME
from scheduler.volcano.kinds import JOBS, POD_GROUPS, QUEUES
from tests.volcano.engine_harness import Bench, member, names

META = {"name": "a", "namespace": "default"}


def test_writing_a_result_does_not_change_the_version() -> None:
    bench = Bench(1)
    bench.group("a", 1, member("a0", "2"))
    bench.run()
    version = bench.cache.version
    bench.add(member("a0", "2").condition("PodScheduled", "False"))
    bench.put(POD_GROUPS, META | {"resourceVersion": "2"}, spec={"minMember": 1}, status={"phase": "Inqueue"})
    bench.put(QUEUES, {"name": "default"}, status={"state": "Open", "inqueue": 1})
    assert bench.cache.version == version
    assert bench.run().jobs["default/a"].waiting[0].pod.scheduled_condition is not None
    bench.add(member("a0", "1"))
    assert bench.cache.version > version


def test_a_job_is_dropped_with_its_group_and_last_pod() -> None:
    bench = Bench()
    bench.group("a", 1, member("a0"))
    bench.state.remove_object(POD_GROUPS.key, "default", "a")
    assert bench.run().skipped["default/a"].reason == "PodGroupNotFound"
    bench.cache.remove_pod(*bench.cache.tasks)
    assert not bench.cache.jobs


def test_unreadable_and_missing_objects_affect_only_their_jobs() -> None:
    bench = Bench(4)
    bench.queue("bad", capability={"cpu": "many"})
    bench.group("a", "two", member("a0"))
    bench.group("b", 1, member("b0"), queue="bad")
    bench.group("c", 1, member("c0"), queue="absent")
    bench.group("d", 1, member("d0"))
    result = bench.run()
    assert [job.reason for job in result.skipped.values()] == ["InvalidPodGroup", "InvalidQueue", "QueueNotFound"]
    assert names(result.binds) == ["d0"]


def test_pods_of_other_schedulers_are_left_alone() -> None:
    bench = Bench(4)
    bench.group("a", 1, member("a0").scheduler("other"))
    bench.group("b", 1, member("b0").scheduler("other"), member("b1"))
    result = bench.run()
    assert (names(result.jobs), names(result.binds), result.jobs["default/b"].waiting) == (["b"], ["b1"], ())


@pytest.mark.parametrize("name", ["volcano", "berth"])
def test_the_scheduler_of_a_group_without_pods(name: str) -> None:
    bench = Bench(name=name)
    bench.put(POD_GROUPS, META)
    job = bench.cache.jobs["default/a"]
    assert bench.cache.is_ours(job) is (name == "volcano")
    bench.put(POD_GROUPS, META | {"annotations": {SCHEDULER_NAME: "berth"}})
    assert bench.cache.is_ours(job) is (name == "berth")
    owner = {"apiVersion": "batch.volcano.sh/v1alpha1", "kind": "Job", "name": "a"}
    bench.put(POD_GROUPS, META | {"ownerReferences": [owner]})
    assert not bench.cache.is_ours(job)
    bench.put(JOBS, META, spec={"schedulerName": "berth"})
    assert bench.cache.is_ours(job) is (name == "berth")


def test_a_queue_is_shared_once_another_scheduler_holds_resources_in_it() -> None:
    bench = Bench(4)
    bench.group("a", 1, member("a0", on="n0"))
    assert not bench.run().shared_queues
    bench.group("b", 1, member("b0", on="n0").scheduler("other"))
    assert bench.run().shared_queues == {"default"}
