"""A chaos run finds the lines that matter in a replica's log, as the scheduler really writes them."""

from __future__ import annotations

import asyncio
from contextlib import closing

import pytest

from e2e.chaos.history import LeaseLost, TaskFailed, Unhandled
from e2e.chaos.logpipe import LogPipe
from e2e.chaos.replicas import read_log
from e2e.chaos.tasks import eventually
from scheduler.client.supervise import Supervisor, TaskDiedError
from scheduler.concurrency.tasks import Tasks


def kinds(lines):
    return [type(record) for record in read_log("a", lines)]


async def fail():
    raise RuntimeError("broken")


@pytest.mark.parametrize("what", ["task", "write of a reservation"])
async def test_a_failed_background_task_is_found(what, caplog):
    tasks = Tasks(what)
    tasks.start(fail())
    await tasks.wait()
    assert kinds(caplog.messages) == [TaskFailed]


async def test_a_failed_supervised_task_is_found(caplog):
    supervisor = Supervisor()
    supervisor.start(fail(), "reflector /api/v1/nodes")
    with pytest.raises(TaskDiedError):
        await supervisor.wait()
    assert kinds(caplog.messages) == [TaskFailed]


def test_other_lines_are_told_apart():
    lines = [
        "E0101 10:00:00.000000    4711 service.py:317] leaderelection lost",
        "E0101 10:00:00.000000    4711 base_events.py:1] Task exception was never retrieved",
        "F0101 10:00:00.000000    4711 watchdog.py:1] Exiting",
        "W0101 10:00:00.000000    4711 lease.py:1] failed to renew lease kube-system/berth",
    ]
    assert kinds(lines) == [LeaseLost, Unhandled, Unhandled]


async def test_a_line_is_taken_once_and_only_when_it_is_complete(tmp_path):
    taken = []
    with closing(LogPipe(tmp_path / "a.log")) as pipe:
        for part in (b"first\nsec", b"ond\n"):
            await asyncio.to_thread(pipe.path.write_bytes, part)
            await eventually(lambda part=part: pipe.log.read_bytes().endswith(part), 30)
            taken.append(pipe.take_lines())
    assert taken == [["first"], ["second"]]
