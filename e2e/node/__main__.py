"""Build Berth's image, boot a node with a real kubelet, and take the chart from install to uninstall.

It needs root on x86-64 Linux, and no Docker. See e2e/node/README.md.
"""

from __future__ import annotations

import argparse
import signal
import sys
from contextlib import ExitStack
from typing import TYPE_CHECKING

from e2e import tools
from e2e.node import cluster, disk, images, steps
from e2e.node.runner import execute, run_steps, timed

if TYPE_CHECKING:
    from collections.abc import Sequence
    from pathlib import Path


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
        run_steps(steps.STEPS, running, running.save_logs)


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command line and return the exit code."""
    argparse.ArgumentParser(prog="python -m e2e.node", description=__doc__).parse_args(arguments)
    return execute("node", run)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    sys.exit(main())
