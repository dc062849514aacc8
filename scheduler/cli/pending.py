"""`berth pending`: lists pending pods, grouped by cause."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Final

from scheduler.cli.errors import FAILED, complain
from scheduler.cli.groups import print_view
from scheduler.cli.parsers import add_command

if TYPE_CHECKING:
    import argparse

    from scheduler.cli.parsers import SubParsers

_EPILOG: Final = """\
examples:
  berth pending                    pending pods in the current namespace
  berth pending -A                 in all namespaces
  berth pending -n shop -o json    in one namespace, as JSON
  berth pending -l app=web -o wide filter by label, and list the pods' names
  kubectl berth pending -A         the same as a kubectl plugin

Pods of one template that wait for the same reason share a line. Use `berth explain pod` to see what would
help.

Exit status: 0, whether pods are waiting or not; 1 if the scheduler cannot be queried; 2 for invalid flags.
"""


def add_parser(subparsers: SubParsers) -> None:
    """Add the subcommand's parser."""
    from scheduler.cli.remote import PERMISSIONS, add_flags

    parser = add_command(
        subparsers,
        "pending",
        help="list pending pods, grouped by cause",
        description="List the running scheduler's pending pods with their age, cause and next retry.",
        epilog=_EPILOG + "\n" + PERMISSIONS,
    )
    parser.add_argument(
        "-n", "--namespace", default="", metavar="NAME", help="namespace to list (default: from the context)"
    )
    parser.add_argument("-A", "--all-namespaces", action="store_true", help="list all namespaces; overrides -n")
    parser.add_argument("-l", "--selector", default="", help="label selector, such as app=web,tier!=db")
    parser.add_argument(
        "-o",
        "--output",
        default="table",
        choices=("table", "wide", "json", "yaml"),
        help="table (default), wide, json or yaml",
    )
    add_flags(parser)


def main(namespace: argparse.Namespace) -> int:
    """Run the command and return its exit status."""
    from scheduler.api.selector_text import selector_from_text
    from scheduler.api.selectors import SelectorError
    from scheduler.client.auth import AuthError
    from scheduler.remote.leader import ReachError

    try:
        selector_from_text(namespace.selector)
        return asyncio.run(_pending(namespace))
    except (AuthError, SelectorError) as exc:
        return complain(exc)
    except ReachError as exc:
        return complain(exc, code=FAILED)


async def _pending(namespace: argparse.Namespace) -> int:
    from scheduler.cli.remote import asking, connection_of
    from scheduler.explain.text.pending import of_namespace, waiting

    connection = await connection_of(namespace)
    async with asking(namespace, connection) as scheduler:
        pending = await scheduler.pending(namespace.selector)
    if not namespace.all_namespaces:
        pending = of_namespace(pending, namespace.namespace or connection.namespace or "default")
    return print_view(namespace, pending, lambda view: waiting(view, wide=namespace.output == "wide"))
