"""Fetches pod groups and Volcano's queues from a running scheduler, or evaluates them locally."""

from __future__ import annotations

import asyncio
import sys
from functools import cache, partial
from typing import TYPE_CHECKING, Final, TypeVar

from scheduler.cli import local_profile, remote, room_offer
from scheduler.cli.errors import FAILED, OK, complain, note, warn
from scheduler.cli.gates import read_gates
from scheduler.config.flags import pinned_release
from scheduler.config.volcano.types import DEFAULT_SCHEDULER_NAME
from scheduler.escaping import escape_message

if TYPE_CHECKING:
    import argparse
    from collections.abc import Awaitable, Callable, Coroutine, Sequence

    from scheduler.config.volcano.types import VolcanoConf
    from scheduler.explain.text.grid import Part
    from scheduler.explain.views import GroupExplanation
    from scheduler.remote.api_client import DecisionsClient
    from scheduler.simulate.local_gangs import LocalGangs
    from scheduler.simulate.volcano.explain import LocalGroups

V = TypeVar("V")

LOCAL_NOTICE: Final = "Evaluating locally instead, from the objects you can read.\n"
_QUALIFY: Final = "name the kind, as in berth explain podgroups.API_GROUP NAME"


def add_local_flags(parser: argparse.ArgumentParser) -> None:
    """Add the flags of a local evaluation, except --from-cluster."""
    group = parser.add_argument_group("evaluating pod groups and Volcano's queues locally")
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
        help="the schedulerName of Volcano's pods (%(default)s)",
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


def announce_local(problem: object) -> None:
    """Print why the scheduler's answer is replaced by a local evaluation."""
    print(f"{escape_message(str(problem))}\n{LOCAL_NOTICE}", file=sys.stderr)


def uses_cluster(flags: argparse.Namespace) -> bool:
    """Return whether the command needs a kubeconfig."""
    return bool(flags.from_cluster or not flags.filename)


async def explain_group(flags: argparse.Namespace) -> int:
    """Run `berth explain podgroup` and return its exit status."""
    from scheduler.explain.groups import AmbiguousGroupError
    from scheduler.explain.text.groups import group_parts

    key = remote.namespace_and_name(flags, await remote.connection_of(flags) if uses_cluster(flags) else None)
    api_group = [flags.api_group] if flags.api_group else []

    async def query(scheduler: DecisionsClient) -> GroupExplanation:
        return await scheduler.pod_group(*key, *api_group)

    async def local() -> GroupExplanation:
        return (await load_gangs(flags)).group(*key, *api_group)

    try:
        group = await _query_or_evaluate(flags, query, local)
    except AmbiguousGroupError as exc:
        return complain(f"{exc}: {_QUALIFY}", code=FAILED)
    print_view(flags, group, group_parts)
    room_offer.offer_for_group(flags, group)
    return OK


async def fetch(
    flags: argparse.Namespace, query: Callable[[DecisionsClient], Awaitable[V]], local: Callable[[LocalGroups], V]
) -> V:
    """Query the scheduler. Evaluate locally if the flags ask for that, or if no scheduler has a Volcano profile."""

    async def evaluate() -> V:
        return local(await load(flags))

    return await _query_or_evaluate(flags, query, evaluate)


async def _query_or_evaluate(
    flags: argparse.Namespace, query: Callable[[DecisionsClient], Awaitable[V]], local: Callable[[], Awaitable[V]]
) -> V:
    from scheduler.remote.api_client import RefusedError
    from scheduler.remote.leader import NoSchedulerError, ReachError

    if not (flags.from_cluster or flags.filename or flags.volcano_conf or local_profile.is_given(flags)):
        try:
            async with remote.asking(flags, await remote.connection_of(flags)) as scheduler:
                return await query(scheduler)
        except (NoSchedulerError, RefusedError) as exc:
            if isinstance(exc, RefusedError) and exc.code == "ambiguousPodGroup":
                raise ReachError(f"{str(exc).rpartition(': ')[0]}: {_QUALIFY}") from exc
            if isinstance(exc, RefusedError) and exc.code not in ("noVolcano", "unknownPodGroup"):
                raise
            announce_local(exc)
    return await local()


async def load(flags: argparse.Namespace) -> LocalGroups:
    """Read the files or the cluster into a Volcano profile. Raises ConfigError or ManifestError."""
    from scheduler.simulate.volcano.explain import LocalGroups
    from scheduler.simulate.volcano.local import load_simulation

    return LocalGroups(await _read(flags, partial(load_simulation, _volcano_conf(flags), flags.volcano_scheduler_name)))


async def load_gangs(flags: argparse.Namespace) -> LocalGangs:
    """Read the files or the cluster for a gang of any kind. Raises ConfigError, FeatureGateError or ManifestError."""
    from scheduler.simulate.inputs.files import read_text
    from scheduler.simulate.local_gangs import GivenSettings, LocalGangs

    gates = read_gates(flags) if flags.feature_gates else None
    config = (flags.config, read_text(flags.config)) if flags.config else None
    conf = cache(partial(_volcano_conf, flags))
    if flags.volcano_conf:
        conf()  # An invalid file is an error even if the input does not need it.
    given = GivenSettings(config, gates, conf, flags.volcano_scheduler_name, bool(flags.volcano_conf))
    return await _read(flags, partial(LocalGangs, given))


async def _read(flags: argparse.Namespace, reader: Callable[..., V]) -> V:
    cluster = (flags.kubeconfig, flags.context) if uses_cluster(flags) else None
    # Reading the cluster starts its own event loop.
    return await asyncio.to_thread(
        reader, paths=flags.filename, cluster=cluster, note=note, emulated=pinned_release(flags)
    )


def _volcano_conf(flags: argparse.Namespace) -> VolcanoConf:
    from scheduler.config.volcano.load import DEFAULT_CONF, load_conf, parse_conf

    conf = load_conf(flags.volcano_conf) if flags.volcano_conf else parse_conf(DEFAULT_CONF)
    if not flags.volcano_conf:
        note("Assuming the default conf of Volcano's chart: pass --volcano-conf FILE if yours differs.")
    for warning in conf.warnings:
        warn(warning)
    return conf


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
