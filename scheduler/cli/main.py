"""Entry point of `berth`. Importing it or printing help does not load the cluster client."""

from __future__ import annotations

import argparse
import os
import sys
from contextlib import nullcontext
from importlib import import_module
from typing import TYPE_CHECKING, Final, Protocol, cast

from scheduler.cli.errors import FAILED, OK
from scheduler.cli.global_flags import add_global_flags, command_first
from scheduler.cli.streams import escaped_output
from scheduler.startup import exit_on_sigterm, restore_sigterm
from scheduler.version import KUBERNETES_VERSION, __version__

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.cli.parsers import SubParsers

COMMANDS: Final = (
    "run",
    "explain",
    "pending",
    "queues",
    "page",
    "simulate",
    "shadow",
    "demo",
    "config",
    "unreserve",
    "version",
    "completion",
    "help",
)

_INTERRUPTED: Final = 130
_EPILOG: Final = """\
examples:
  berth run                                  schedule pods with schedulerName: berth, using your kubeconfig
  berth run --config berth.yaml -v 2         run with a KubeSchedulerConfiguration, as the chart does
  berth explain pod web-1 -n shop            explain a pod's placement, or why it is pending
  berth pending -A                           list pending pods, grouped by cause
  berth queues                               list Volcano's queues and their shares
  berth page                                 open the web UI
  berth simulate -f cluster.yaml             simulate scheduling without a cluster
  berth shadow                               compare kube-scheduler's decisions with Berth's
  berth demo                                 run the scheduler on a small in-process cluster
  berth config --config berth.yaml           validate a configuration and print it with defaults
  berth help run                             list all flags of a command

The manual is not installed with this command. In Berth's source repository, start at docs/README.md, or see
docs/operations.md (endpoints, signals, logs), docs/configuration.md and docs/architecture.md.
"""


class Command(Protocol):
    """The interface of a subcommand's module."""

    def add_parser(self, subparsers: SubParsers) -> None:
        """Add the subcommand's parser."""

    def main(self, namespace: argparse.Namespace) -> int:
        """Run the subcommand and return its exit code."""


def build_parser(program: str = "berth", commands: Sequence[str] = COMMANDS) -> argparse.ArgumentParser:
    """Return a parser for these commands. It stores the chosen command's module name in `command`."""
    parser = argparse.ArgumentParser(
        prog=program,
        description="A Kubernetes scheduler: kube-scheduler's filters and scores, with every decision explained.",
        epilog=_EPILOG,
        formatter_class=argparse.RawDescriptionHelpFormatter,
        allow_abbrev=False,
    )
    version = f"berth {__version__} (decides as kube-scheduler {KUBERNETES_VERSION})"
    parser.add_argument("--version", action="version", version=version)
    add_global_flags(parser)
    subparsers = parser.add_subparsers(dest="command", metavar="COMMAND", title="commands")
    for name in commands:
        _command(name).add_parser(subparsers)
    return parser


def kubectl() -> int:
    """Run as the kubectl plugin `kubectl-berth`, and return the exit code."""
    return main(program="kubectl berth")


def main(arguments: Sequence[str] | None = None, program: str = "berth") -> int:
    """Run one command and return its exit code: 0 for success, 1 for a failure, 2 for invalid input."""
    os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")  # NumPy would start unused BLAS threads
    given = command_first(sys.argv[1:] if arguments is None else arguments, COMMANDS)
    if given[:1] != ["run"]:
        return _main(given, program)
    exit_on_sigterm()  # The package has done this already, unless flags come first or another program calls `main`.
    try:
        return _main(given, program)
    finally:
        restore_sigterm()


def _main(given: Sequence[str], program: str) -> int:
    # Importing every command is slow, so import only the requested one. Help needs them all.
    single_command = bool(given) and given[0] in COMMANDS and given[0] != "help"
    parser = build_parser(program, given[:1] if single_command else COMMANDS)
    if "_ARGCOMPLETE" in os.environ:  # set by the script of `berth completion`
        from argcomplete import autocomplete

        autocomplete(parser, always_complete_options=False)
    namespace = parser.parse_args(given)
    if namespace.command is None:
        parser.print_help()
        return OK
    try:
        # argparse colours its help, which holds no text from objects.
        with nullcontext() if namespace.command == "help" else escaped_output():
            code = _command(namespace.command).main(namespace)
        sys.stdout.flush()
    except KeyboardInterrupt:
        return _INTERRUPTED
    except BrokenPipeError:
        # The reader closed the pipe; keep Python from complaining when it closes the stream.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return FAILED
    return code


def _command(name: str) -> Command:
    return cast("Command", import_module(f"scheduler.cli.{name}"))
