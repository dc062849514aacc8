"""Berth as PID 1 of its own namespace, where the kernel discards every signal that has no handler."""

from __future__ import annotations

import subprocess
import sys
from typing import TYPE_CHECKING

import pytest

from e2e import tools
from tests.test_startup import MODULE, SCRIPT, terminated_at

if TYPE_CHECKING:
    from pathlib import Path

FIRST_IMPORT = "scheduler.compat.finder"


def run_as_pid_one(arguments: list[str], module: str, directory: Path) -> subprocess.CompletedProcess[str]:
    """Run Python without a network, and let it get SIGTERM when it imports `module`."""
    sandbox = ["--die-with-parent", "--dev-bind", "/", "/", "--unshare-net", "--unshare-pid", "--as-pid-1"]
    command = [str(tools.binary("bwrap")), *sandbox, sys.executable, *arguments]
    return subprocess.run(command, env=terminated_at(module, directory), capture_output=True, text=True, timeout=60)


@pytest.mark.parametrize("program", [MODULE, (SCRIPT,)], ids=["module", "script"])
@pytest.mark.parametrize("module", [FIRST_IMPORT, "scheduler.app.service"])
def test_sigterm_during_the_imports_ends_berth_run(program: tuple[str, ...], module: str, tmp_path: Path):
    done = run_as_pid_one([*program, "run"], module, tmp_path)
    assert (done.returncode, done.stdout, done.stderr) == (0, "pid 1\n", "")


def test_a_command_without_the_handler_loses_the_signal(tmp_path: Path):
    done = run_as_pid_one([*MODULE, "--version"], FIRST_IMPORT, tmp_path)
    assert done.stdout.startswith("pid 1\nberth "), done.stderr
