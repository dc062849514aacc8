"""`berth unreserve`: removes the reservation taints that a stopped scheduler has left on nodes."""

from __future__ import annotations

import argparse
from typing import TYPE_CHECKING, Final

from scheduler.cli.errors import FAILED, OK, complain
from scheduler.cli.parsers import add_command

if TYPE_CHECKING:
    from scheduler.cli.parsers import SubParsers
    from scheduler.remote.reservations import Outcome

_EPILOG: Final = """\
examples:
  berth unreserve --scheduler-name berth                 lift the reservations of a default installation
  berth unreserve --scheduler-name pack spread volcano   of a release with two profiles and the Volcano profile

Stop the scheduler first: a running one lifts its own reservations, and may still need them. The chart runs this
command after `helm uninstall`. Other taints, and the reservations of other schedulers, are left alone.

RBAC permissions: get, list and patch nodes. In a pod without a kubeconfig, the command uses the service account.

Exit status: 0 if no such reservation is left, 1 if a request failed, 2 for invalid flags or kubeconfig.
"""


def add_parser(subparsers: SubParsers) -> None:
    """Add the subcommand's parser."""
    parser = add_command(
        subparsers,
        "unreserve",
        help="remove the reservation taints that a stopped scheduler has left",
        description="Remove the taints with which the named schedulers have reserved nodes.",
        epilog=_EPILOG,
    )
    parser.add_argument(
        "--scheduler-name",
        required=True,
        action="extend",
        nargs="+",
        type=_name,
        metavar="NAME",
        help="the schedulers whose reservations are lifted; may be repeated",
    )
    parser.add_argument("--kubeconfig", default="", metavar="FILE", help="default: $KUBECONFIG or ~/.kube/config")
    parser.add_argument("--context", default="", metavar="NAME", help="kubeconfig context")


def main(namespace: argparse.Namespace) -> int:
    """Run the command and return its exit status."""
    import asyncio

    return asyncio.run(_unreserve(namespace))


async def _unreserve(namespace: argparse.Namespace) -> int:
    from scheduler.client.auth import AuthError, connect
    from scheduler.remote.leader import ReachError
    from scheduler.remote.reservations import lift_reservations

    names = list(dict.fromkeys(namespace.scheduler_name))
    outcomes: list[Outcome] = []

    def report(outcome: Outcome) -> None:
        outcomes.append(outcome)
        if outcome.problem:
            complain(f"node/{outcome.node} may still be reserved: {outcome.problem}")
        else:
            print(f"node/{outcome.node} unreserved", flush=True)

    try:
        connection = await connect(namespace.kubeconfig or None, context=namespace.context or None)
        await lift_reservations(connection, names, report)
    except AuthError as exc:
        return complain(exc)
    except ReachError as exc:
        return complain(exc, code=FAILED)
    if not outcomes:
        print(f"No node is reserved by {', '.join(names)}.")
    return FAILED if any(outcome.problem for outcome in outcomes) else OK


def _name(text: str) -> str:
    if not text or "," in text:
        raise argparse.ArgumentTypeError(f"{text!r} is not a scheduler name; separate several names with spaces")
    return text
