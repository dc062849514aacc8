"""Ends `berth run` on a SIGTERM that arrives before its event loop handles signals.

The kernel discards a signal that PID 1 has no handler for. This module is imported first, so it imports little.
"""

import os
import signal
import sys

_PROGRAMS = ("scheduler", "berth", "kubectl-berth")


def exit_on_sigterm() -> None:
    """Make SIGTERM end the process with code 0, unless it has a handler or this is not the main thread."""
    if signal.getsignal(signal.SIGTERM) is signal.SIG_DFL:
        try:
            signal.signal(signal.SIGTERM, _exit)
        except ValueError:
            return


def restore_sigterm() -> None:
    """Undo `exit_on_sigterm`, if its handler is still installed."""
    if signal.getsignal(signal.SIGTERM) is _exit:
        signal.signal(signal.SIGTERM, signal.SIG_DFL)


def is_berth_run() -> bool:
    """Return whether the process was started as `berth run` or `python -m scheduler run`."""
    # While `python -m` imports the package, sys.argv[0] is "-m", and only orig_argv has the module's name.
    program, *arguments = sys.orig_argv[-len(sys.argv) :] or [""]
    return program.rpartition(os.sep)[2] in _PROGRAMS and arguments[:1] == ["run"]


def _exit(_number: int, _frame: object) -> None:
    os._exit(0)  # Nothing needs cleaning up yet, and an import could swallow SystemExit.
