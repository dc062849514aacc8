"""What the targets that boot a guest have in common: timed steps, a directory for logs, and the exit code."""

from __future__ import annotations

import shutil
import subprocess
import tempfile
import time
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, TypeVar

from e2e import smoke
from e2e.controlplane import ApiError, ProcessError
from e2e.node import host
from e2e.toolcache import ToolError, exclusive, report

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator

T = TypeVar("T")

_FAILURES = (
    host.NodeError,
    smoke.SmokeError,
    ToolError,
    ApiError,
    ProcessError,
    TimeoutError,
    subprocess.SubprocessError,
)


@contextmanager
def timed(title: str) -> Iterator[list[str]]:
    """Print a step's outcome and duration, with the observations that it adds to the list."""
    start, outcome = time.monotonic(), "FAIL"
    observations: list[str] = []
    try:
        yield observations
        outcome = "ok"
    finally:
        print(f"{outcome:4}{time.monotonic() - start:5.0f} s  {': '.join([title, *observations])}", flush=True)


def run_steps(steps: Iterable[Callable[[T], str]], subject: T, save_logs: Callable[[], str]) -> None:
    """Run steps that are titled by their docstrings. The error of a failed one has the logs as a note."""
    try:
        for step in steps:
            with timed(step.__doc__ or "") as observations:
                observations.append(step(subject))
    except Exception as error:
        error.add_note(save_logs())
        raise


def execute(target: str, run: Callable[[Path], None]) -> int:
    """Prepare the host for a make target, call ``run`` with a directory for its files, and return the exit code."""
    directory = Path(tempfile.mkdtemp(prefix="berth-node-"))
    try:
        host.prepare(target)
        with exclusive(target), timed("All steps"):
            run(directory)
    except KeyboardInterrupt:
        shutil.rmtree(directory)
        report("interrupted")
        return 130
    except _FAILURES as error:
        report("\n".join([*getattr(error, "__notes__", []), f"error: {error}"]))
        if any(directory.iterdir()):
            report(f"The logs are in {directory}")
        else:
            directory.rmdir()
        return 1
    shutil.rmtree(directory)
    return 0
