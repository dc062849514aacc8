"""The order of tasks and jobs."""

from unittest.mock import Mock

import pytest

from scheduler.volcano.plugins.registry import PLUGINS
from tests.volcano.engine_harness import Bench, member, names


def test_tasks_go_by_priority_and_then_by_index() -> None:
    bench = Bench(3)
    bench.group("a", 3, member("a-w-10"), member("a-w-9"), member("a-w-11").priority(5))
    assert names(bench.run("allocate", "priority").binds) == ["a-w-11", "a-w-9", "a-w-10"]


def test_a_failing_order_falls_back_to_age_and_name(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(PLUGINS["gang"], "job_key", Mock(side_effect=KeyError("x")))
    bench = Bench(2)
    bench.group("b", 1, member("b0"))
    bench.group("a", 1, member("a0"))
    result = bench.engine().run_session()
    assert (names(result.binds), len(result.errors)) == (["a0", "b0"], 1)
