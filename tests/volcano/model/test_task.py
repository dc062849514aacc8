"""Tasks read their pod as Volcano does."""

import pytest

from scheduler.api.volcano import PREEMPTABLE, TASK_PRIORITY
from scheduler.volcano.model.task import Task, new_task
from tests.builders import PodBuilder, info
from tests.volcano.engine_harness import member


def task_of(builder: PodBuilder) -> Task:
    return new_task(builder.build(), info(builder))


@pytest.mark.parametrize(
    ("builder", "status"),
    [
        (member("a"), "Pending"),
        (member("a").on("n"), "Bound"),
        (member("a", on="n"), "Running"),
        (member("a").terminating(), "Releasing"),
        (member("a").terminating().set("status.phase", "Succeeded"), "Succeeded"),
    ],
)
def test_status(builder: PodBuilder, status: str) -> None:
    assert task_of(builder).status == status


@pytest.mark.parametrize(("text", "priority"), [("-3", -3), ("1_0", 7), ("2147483648", 7), ("high", 7)])
def test_only_an_int32_annotation_overrides_the_priority(text: str, priority: int) -> None:
    assert task_of(member("a").priority(7).merge("metadata.annotations", {TASK_PRIORITY: text})).priority == priority


@pytest.mark.parametrize(("text", "expected"), [("True", True), ("false", False), ("yes", False)])
def test_preemptable_label(text: str, expected: bool) -> None:
    assert task_of(member("a").label({PREEMPTABLE: text})).preemptable is expected


def test_an_index_needs_a_name_of_three_parts() -> None:
    assert [task_of(member(name)).index for name in ("a-w-10", "a-10", "a-w-x")] == [10, None, None]
