"""`berth pending`: lists pending pods, grouped by cause."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, Final

from scheduler.cli import groups, local_profile, remote
from scheduler.cli.errors import complain
from scheduler.cli.parsers import add_command

if TYPE_CHECKING:
    import argparse
    from collections.abc import Sequence

    from scheduler.api.objects import Pod
    from scheduler.cli.local_profile import LocalConfig
    from scheduler.cli.parsers import SubParsers
    from scheduler.explain.views import Pending

_EPILOG: Final = """\
examples:
  berth pending                    pending pods in the current namespace
  berth pending -A                 in all namespaces
  berth pending -n shop -o json    in one namespace, as JSON
  berth pending -l app=web -o wide filter by label, and list the pods' names
  kubectl berth pending -A         the same as a kubectl plugin

Pods of one template that wait for the same reason share a line. Use `berth explain pod` to see what would
help. A running Berth describes its own pods. For all others, the cause is from their status, and the blocking plugins
are from a local evaluation, with kube-scheduler's default profile or --config.

Exit status: 0, whether pods are waiting or not; 1 if they cannot be listed; 2 for invalid flags.
"""


def add_parser(subparsers: SubParsers) -> None:
    """Add the subcommand's parser."""
    parser = add_command(
        subparsers,
        "pending",
        help="list pending pods, grouped by cause",
        description="List the pending pods of every scheduler with their age and cause.",
        epilog=_EPILOG + "\n" + remote.PERMISSIONS,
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
    parser.add_argument("--from-cluster", action="store_true", help="do not ask Berth: treat its pods like the others")
    parser.add_argument(
        "--recorded", action="store_true", help="skip the local evaluation, which lists all nodes and pods"
    )
    local_profile.add_flags(parser)
    remote.add_flags(parser)


def main(namespace: argparse.Namespace) -> int:
    """Run the command and return its exit status."""
    from scheduler.api.selector_text import selector_from_text
    from scheduler.api.selectors import SelectorError

    try:
        selector_from_text(namespace.selector)
    except SelectorError as exc:
        return complain(exc)
    if namespace.recorded and local_profile.is_given(namespace):
        return complain("--recorded evaluates nothing: omit --config, --feature-gates and --emulated-version")
    return groups.run(_pending(namespace))


async def _pending(namespace: argparse.Namespace) -> int:
    from msgspec.structs import replace

    from scheduler.api.times import format_time
    from scheduler.explain.text.pending import of_namespace, waiting
    from scheduler.explain.views import Pending
    from scheduler.remote.leader import ReachError
    from scheduler.remote.pods import list_pending

    local = local_profile.load(namespace) if local_profile.is_given(namespace) else None
    connection = await remote.connection_of(namespace)
    scope = "" if namespace.all_namespaces else namespace.namespace or connection.namespace or "default"
    view = Pending(time=format_time(time.time()), total=0, queues={}, groups=())
    profiles: tuple[str, ...] = ()
    problem = None
    if not namespace.from_cluster:
        try:
            async with remote.asking(namespace, connection) as scheduler:
                view, profiles = await scheduler.pending(namespace.selector), (await scheduler.overview()).profiles
        except ReachError as exc:
            if not remote.may_go_without(namespace, exc):
                raise
            problem = exc
    view = of_namespace(view, scope) if scope else view
    try:
        pods = await list_pending(connection, scope, namespace.selector)
    except ReachError as exc:
        if not profiles:
            raise ReachError(f"{problem}\n{exc}" if problem else str(exc)) from exc
        view, pods = replace(view, incomplete=f"Other schedulers' pods are not listed: {exc}"), []
    if problem is not None:
        groups.announce_local(problem)
    if others := [pod for pod in pods if pod.spec.scheduler_name not in profiles]:
        view = await _with_others(namespace, local, view, others)
    return groups.print_view(namespace, view, lambda view: waiting(view, wide=namespace.output == "wide"))


async def _with_others(
    namespace: argparse.Namespace, local: LocalConfig | None, view: Pending, pods: Sequence[Pod]
) -> Pending:
    """Add pods that no running Berth holds, with the cause from their status and a local evaluation."""
    from scheduler.cli.local_pods import evaluate_pending
    from scheduler.explain.pending import largest_first
    from scheduler.explain.reported import reported_groups
    from scheduler.explain.text.pending import with_groups

    others = largest_first(reported_groups(pods))
    if not namespace.recorded:
        others = await evaluate_pending(namespace, local or local_profile.load(namespace), others)
    return with_groups(view, largest_first((*view.groups, *others)))
