"""Boot a QEMU guest with real Docker and kind, and run `make kind` of the last commit in it three times.

It needs root on x86-64 Linux, and no Docker. See e2e/kind/README.md.
"""

from __future__ import annotations

import argparse
import signal
import subprocess
import sys
from contextlib import ExitStack
from typing import TYPE_CHECKING

from e2e.kind.guest import disk, steps
from e2e.kind.guest.session import Session
from e2e.kind.programs import REPOSITORY
from e2e.node.machine import Machine, booted
from e2e.node.runner import execute, run_steps, timed

if TYPE_CHECKING:
    from collections.abc import Sequence
    from pathlib import Path


def run(directory: Path) -> None:
    """Run all steps, with their files in ``directory``. The error of a failed step has the logs as a note."""
    archive = directory / "berth.tar"
    with timed("Prepare the programs, the stand-in images and the disk"):
        machine = Machine(disk=disk.prepared(), archive=archive, memory_mib=4608, count_instructions=True)
    with ExitStack() as stack:
        stack.callback(archive.unlink, missing_ok=True)
        subprocess.run(["git", "archive", f"--output={archive}", "HEAD"], cwd=REPOSITORY, check=True)
        with timed("Boot the guest"):
            session = Session(stack.enter_context(booted(machine, directory)), directory)
        run_steps(steps.STEPS, session, session.save_logs)


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command line and return the exit code."""
    argparse.ArgumentParser(prog="python -m e2e.kind.guest", description=__doc__).parse_args(arguments)
    return execute("kind-guest", run)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    sys.exit(main())
