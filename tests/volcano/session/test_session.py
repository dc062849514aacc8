"""A plugin's exception is contained."""

from typing import Any
from unittest.mock import Mock

import pytest

from scheduler.volcano.plugins.registry import PLUGINS
from tests.volcano.engine_harness import Bench, member, names


@pytest.mark.parametrize(
    ("plugin", "method"),
    [
        ("gang", "check_valid"),
        ("gang", "job_ready"),
        ("proportion", "job_enqueueable"),
        ("proportion", "check_allocatable"),
        ("predicates", "predicate"),
        ("drf", "on_allocate"),
    ],
)
def test_an_exception_holds_only_the_job_that_caused_it(
    monkeypatch: pytest.MonkeyPatch, plugin: str, method: str
) -> None:
    bench = Bench(2)
    bench.group("a", 2, member("a-w-0"), member("a-w-1"), minResources={"cpu": "1"})
    bench.group("b", 2, member("b-w-0"), member("b-w-1"))
    job, original = bench.cache.jobs["default/a"], getattr(PLUGINS[plugin], method)
    _, second = job.tasks.values()

    def failing(*args: Any) -> Any:
        if job in args or second in args:
            raise RuntimeError("broken")
        return original(*args)

    monkeypatch.setattr(PLUGINS[plugin], method, failing)
    result = bench.engine(tiers="gang predicates proportion drf").run_session()
    assert names(result.binds) == ["b-w-0", "b-w-1"]
    assert f'plugin "{plugin}" failed: RuntimeError: broken' in result.jobs["default/a"].fit_error
    assert not list(bench.state.pods)


def test_nothing_is_bound_without_a_plugin_that_failed_to_open(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(PLUGINS["proportion"], "__init__", Mock(side_effect=KeyError("x")))
    bench = Bench(1)
    bench.group("a", 1, member("a0"))
    result = bench.engine(tiers="gang proportion").run_session()
    assert not result.binds
    assert 'plugin "proportion" failed' in result.jobs["default/a"].fit_error
