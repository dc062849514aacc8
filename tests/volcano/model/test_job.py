"""A job's counts follow its tasks."""

import pytest

from scheduler.volcano.model.task import TaskStatus
from tests.volcano.engine_harness import Bench, member


def test_totals_follow_moves_and_removals() -> None:
    bench = Bench()
    bench.group("a", 2, member("a0", "2"), member("a1", "3"))
    job = bench.cache.jobs["default/a"]
    first, _ = job.tasks.values()
    job.move(first, TaskStatus.BOUND, "n")
    assert (job.allocated.get("cpu"), job.pending_request.get("cpu"), job.is_partly_bound()) == (2000, 3000, True)
    job.remove(first)
    assert (job.allocated.get("cpu"), job.valid_count, job.is_partly_bound()) == (0, 1, False)


@pytest.mark.parametrize(("least", "valid"), [(1, True), (2, False)])
def test_role_minimums_are_ignored_above_min_member(least: int, valid: bool) -> None:
    bench = Bench()
    bench.group("a", least, member("a0", role="w"), member("a1", role="w"), minTaskMember={"w": 1, "ps": 1})
    assert bench.cache.jobs["default/a"].roles_valid() is valid
