"""`berth queues`: lists Volcano's queues with their deserved, allocated and pending resources."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.cli import groups, remote
from scheduler.cli.parsers import add_command

if TYPE_CHECKING:
    import argparse

    from scheduler.cli.parsers import SubParsers

_EPILOG: Final = """\
examples:
  berth queues                                           ask the running scheduler
  berth queues --volcano-conf scheduler.conf             evaluate the cluster locally with this conf
  berth queues -f jobs/ -o json                          evaluate files, without a cluster

SHARE is the largest ratio of allocated to deserved. Use `berth explain podgroup` to see why a group waits.

Exit status: 0 on success, 1 if the queues cannot be read, 2 for invalid flags.
"""


def add_parser(subparsers: SubParsers) -> None:
    """Add the subcommand's parser."""
    parser = add_command(
        subparsers,
        "queues",
        help="list Volcano queues with deserved, allocated and pending resources",
        description="Show what each Volcano queue deserves, uses and waits for.",
        epilog=_EPILOG + "\n" + remote.PERMISSIONS,
    )
    parser.add_argument("-o", "--output", default="table", choices=("table", "json", "yaml"), help="default: table")
    parser.add_argument("--from-cluster", action="store_true", help="evaluate locally from the cluster's objects")
    groups.add_local_flags(parser)
    remote.add_flags(parser)


def main(namespace: argparse.Namespace) -> int:
    """Run the command and return its exit status."""
    return groups.run(_queues(namespace))


async def _queues(namespace: argparse.Namespace) -> int:
    from scheduler.explain.text.groups import queue_parts

    view = await groups.fetch(namespace, lambda scheduler: scheduler.queues(), lambda local: local.queues())
    return groups.print_view(namespace, view, queue_parts)
