"""Logging to a pipe that nothing reads."""

import logging
import os
import subprocess
import sys

import pytest

from scheduler.cli.log_pipe import PipeHandler


@pytest.mark.parametrize("blocking", [True, False])
def test_every_record_is_written_in_order_or_counted_as_dropped(blocking):
    reading, writing = os.pipe()
    os.set_blocking(writing, blocking)
    handler = PipeHandler(writing, capacity=100_000)
    for number in range(2000):
        handler.handle(logging.makeLogRecord({"msg": f"{number:01000}"}))
    written, dropped = [], 0
    with open(reading) as pipe:
        while len(written) + dropped < 2000:
            line = pipe.readline()
            if line.startswith("Dropped"):
                dropped += int(line.split()[1])
            else:
                written.append(int(line))
    os.close(writing)
    assert 0 < dropped == 2000 - len(written)
    assert written == sorted(set(written))


@pytest.mark.parametrize("lines", [3, 10_000])
def test_a_process_logs_and_exits_although_its_log_is_not_read(lines):
    program = f"""
import logging
from scheduler.cli import logs
logs.set_up(style="text", verbosity=0)
for _ in range({lines}):
    logging.error("x" * 1000)
"""
    with subprocess.Popen([sys.executable, "-c", program], stderr=subprocess.PIPE) as process:
        assert process.wait(60) == 0
        assert process.stderr.read().count(b"x" * 1000) >= 3
