"""Fetches Volcano's queues and groups from a running scheduler, or evaluates them locally."""

from __future__ import annotations

import asyncio
import sys
from functools import partial
from typing import TYPE_CHECKING, Final, TypeVar

from scheduler.cli import remote
from scheduler.cli.errors import FAILED, OK, complain, note, warn
from scheduler.config.volcano.types import DEFAULT_SCHEDULER_NAME
from scheduler.escaping import escape_message

if TYPE_CHECKING:
    import argparse
    from collections.abc import Awaitable, Callable, Coroutine, Sequence

    from scheduler.explain.text.grid import Part
    from scheduler.remote.api_client import DecisionsClient
    from scheduler.simulate.volcano.explain import LocalGroups

V = TypeVar("V")

LOCAL_NOTICE: Final = "Evaluating locally instead, from the objects you can read.\n"


def add_local_flags(parser: argparse.ArgumentParser) -> None:
    """Add the flags of a local evaluation, except --from-cluster."""
    group = parser.add_argument_group("evaluating Volcano's groups and queues locally")
    group.add_argument(
        "-f", "--filename", action="append", default=[], metavar="PATH", help="manifests, as for berth simulate"
    )
    group.add_argument(
        "--volcano-conf", default="", metavar="FILE", help="evaluate with this conf (default: that of Volcano's chart)"
    )
    group.add_argument(
        "--volcano-scheduler-name",
        default=DEFAULT_SCHEDULER_NAME,
        metavar="NAME",
        help="the pods' schedulerName (%(default)s)",
    )


def run(command: Coroutine[None, None, int]) -> int:
    """Run a query and return its exit status. Expected errors are printed."""
    from scheduler.assembly.errors import ManifestError
    from scheduler.client.auth import AuthError
    from scheduler.config.errors import ConfigError
    from scheduler.config.features import FeatureGateError
    from scheduler.remote.leader import ReachError

    try:
        return asyncio.run(command)
    except (AuthError, ConfigError, FeatureGateError) as exc:
        return complain(exc)
    except (ReachError, ManifestError) as exc:
        return complain(exc, code=FAILED)


def uses_cluster(flags: argparse.Namespace) -> bool:
    """Return whether the command needs a kubeconfig."""
    return bool(flags.from_cluster or not flags.filename)


async def explain_group(flags: argparse.Namespace) -> int:
    """Run `berth explain podgroup` and return its exit status."""
    from scheduler.explain.text.groups import group_parts

    key = remote.namespace_and_name(flags, await remote.connection_of(flags) if uses_cluster(flags) else None)
    view = await fetch(flags, lambda scheduler: scheduler.pod_group(*key), lambda local: local.group(*key))
    return print_view(flags, view, group_parts)


async def fetch(
    flags: argparse.Namespace, query: Callable[[DecisionsClient], Awaitable[V]], local: Callable[[LocalGroups], V]
) -> V:
    """Query the scheduler. Evaluate locally if the flags ask for that, or if no scheduler has a Volcano profile."""
    from scheduler.remote.api_client import RefusedError
    from scheduler.remote.leader import NoSchedulerError

    if not (flags.from_cluster or flags.filename or flags.volcano_conf):
        try:
            async with remote.asking(flags, await remote.connection_of(flags)) as scheduler:
                return await query(scheduler)
        except (NoSchedulerError, RefusedError) as exc:
            if isinstance(exc, RefusedError) and exc.code != "noVolcano":
                raise
            print(f"{escape_message(str(exc))}\n{LOCAL_NOTICE}", file=sys.stderr)
    return local(await load(flags))


async def load(flags: argparse.Namespace) -> LocalGroups:
    """Read the files or the cluster into a Volcano profile. Raises ConfigError or ManifestError."""
    from scheduler.config.volcano.load import DEFAULT_CONF, load_conf, parse_conf
    from scheduler.simulate.volcano.explain import LocalGroups
    from scheduler.simulate.volcano.local import load_simulation

    conf = load_conf(flags.volcano_conf) if flags.volcano_conf else parse_conf(DEFAULT_CONF)
    if not flags.volcano_conf:
        note("Assuming the default conf of Volcano's chart: pass --volcano-conf FILE if yours differs.")
    for warning in conf.warnings:
        warn(warning)
    cluster = (flags.kubeconfig, flags.context) if uses_cluster(flags) else None
    read = partial(
        load_simulation, conf, flags.volcano_scheduler_name, paths=flags.filename, cluster=cluster, note=note
    )
    return LocalGroups(await asyncio.to_thread(read))  # reading the cluster starts its own event loop


def print_view(flags: argparse.Namespace, view: V, render: Callable[[V], Sequence[Part]]) -> int:
    """Print a view in the format of --output, and return the exit status."""
    from scheduler.cli.structured import as_json, as_yaml
    from scheduler.cli.suggested_commands import for_selected_cluster
    from scheduler.explain.text.grid import show

    view = for_selected_cluster(view, flags)
    if flags.output in ("table", "wide"):
        show(sys.stdout, render(view))
    else:
        sys.stdout.write(as_json(view) if flags.output == "json" else as_yaml(view))
    return OK
