"""Loading a Volcano profile for explanations."""

from __future__ import annotations

from scheduler.config.volcano.load import load_conf
from scheduler.simulate.volcano.local import load_simulation
from tests.simulate.volcano.gangs import (
    CONF,
    EXAMPLE,
)


def test_objects_are_loaded_without_a_session() -> None:
    runner = load_simulation(load_conf(CONF), "volcano", paths=[str(EXAMPLE)]).runner
    assert runner.last is None
    assert len(runner.cache.jobs["default/sweep"].tasks) == 2
    jobs = runner.engine.run_session(dry_run=True).jobs
    assert (jobs["default/train"].phase, jobs["default/sweep"].phase) == ("Inqueue", "Pending")
