"""Build Berth's image, boot a node with a real kubelet, and take the chart from install to uninstall.

It needs root on x86-64 Linux, and no Docker. See e2e/node/README.md.
"""

from __future__ import annotations

import argparse
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

from e2e import smoke, tools
from e2e.controlplane import ApiError, ProcessError
from e2e.node import cluster, disk, host, images, steps
from e2e.toolcache import ToolError, exclusive, report

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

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


def run(directory: Path) -> None:
    """Run all steps, with their files in ``directory``. The error of a failed step has the logs as a note."""
    archive = directory / "berth.tar"
    with timed("Prepare the programs, the base images and the disk"):
        tools.ensure([*tools.CONTROL_PLANE, "helm", "kubectl"])
        guest_disk = disk.disk()
    with timed("Build the Dockerfile") as observations:
        size = images.build_berth(steps.IMAGE, archive)
        observations.append(f"it adds {size >> 20} MiB to the stand-in for {images.SLIM}")
    with ExitStack() as stack:
        stack.callback(archive.unlink)
        with timed("Start the control plane and boot the guest"):
            running = stack.enter_context(cluster.started(guest_disk, archive, directory))
        try:
            for step in steps.STEPS:
                with timed(step.__doc__ or "") as observations:
                    observations.append(step(running))
        except Exception as error:
            error.add_note(running.save_logs())
            raise


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command line and return the exit code."""
    argparse.ArgumentParser(prog="python -m e2e.node", description=__doc__).parse_args(arguments)
    directory = Path(tempfile.mkdtemp(prefix="berth-node-"))
    try:
        host.prepare()
        with exclusive("node"), timed("All steps"):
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


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    sys.exit(main())
