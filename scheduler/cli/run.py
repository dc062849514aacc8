"""`berth run`: schedules the pods of a cluster."""

from __future__ import annotations

import argparse
import os
from pathlib import Path
from typing import TYPE_CHECKING

from scheduler.api import quantity
from scheduler.cli.errors import FAILED, OK, complain
from scheduler.cli.parsers import add_command, whole
from scheduler.config.bursts import BUSY, EVENT_DELAY, INTERVAL, LONGEST, ROUND
from scheduler.config.features import parse_bool
from scheduler.config.flags import add_scheduler_flags, go_bool, ineffective, seconds
from scheduler.config.recording import BYTES, RECORDS
from scheduler.config.timeouts import (
    MAX_RESERVED_NODES,
    RECONCILE_PERIOD,
    RESERVATION_TIMEOUT,
    STALL_TIMEOUT,
    YIELD_TIMEOUT,
)
from scheduler.config.volcano.flags import add_volcano_flags

if TYPE_CHECKING:
    from scheduler.assembly.settings import Settings
    from scheduler.cli.parsers import SubParsers

_DESCRIPTION = """\
Schedule the pods of a cluster. Takes kube-scheduler's flags and configuration (--config), and serves its endpoints.

Without --config there is one profile, with schedulerName "berth". Other pods are left to their own schedulers.
With --config the file defines the profiles; as in kube-scheduler, an unnamed profile is "default-scheduler".
The leader election Lease is named "berth" unless the configuration sets another name.

A changed --config file is reloaded while the scheduler runs (profiles and percentageOfNodesToScore). An invalid
file is rejected and the last valid one stays active. Other fields and flags are read only at startup.

The connection comes from clientConnection.kubeconfig in --config or from --kubeconfig, then from the in-cluster
configuration, then from $KUBECONFIG or ~/.kube/config."""

_EPILOG = """\
examples:
  berth run --leader-elect=false                    run a single instance, using your kubeconfig
  berth run --config /etc/berth/config.yaml -v 2    run as the Helm chart does
  berth run --write-config-to berth.yaml            write the default configuration to a file
  berth run --record-decisions=0                    do not record decisions
  berth run --annotate-decisions                    also write decisions to pod annotations
  berth run --volcano-conf scheduler.conf           also schedule Volcano's PodGroups and Queues
  kill -USR2 PID                                    compare the caches and dump them to the log

SIGTERM and SIGINT shut down gracefully: scheduling stops, in-flight binds finish, the lease is released. A second
signal exits immediately. Exit codes: 0 graceful shutdown, 1 failure or lease lost, 2 invalid configuration.

documentation: docs/operations.md and docs/configuration.md in Berth's source repository
"""

_SELF_CHECK_VARIABLE = "BERTH_SELF_CHECK"


def add_parser(subparsers: SubParsers) -> None:
    """Add the subcommand's parser."""
    parser = add_command(
        subparsers,
        "run",
        help="schedule the pods of a cluster",
        description=_DESCRIPTION,
        epilog=_EPILOG,
    )
    parser.usage = "berth run [flags]"
    own = parser.add_argument_group("Berth's own flags")
    own.add_argument("--context", default="", metavar="NAME", help="kubeconfig context (default: the current one)")
    own.add_argument(
        "--self-check",
        type=go_bool,
        nargs="?",
        const=True,
        default=None,
        metavar="true|false",
        help="verify every decision by recomputing it without caches, which is slow "
        f"(default: ${_SELF_CHECK_VARIABLE}, else false)",
    )
    own.add_argument(
        "--random-seed",
        type=int,
        default=None,
        metavar="N",
        help="tie-breaking seed (default: random)",
    )
    own.add_argument(
        "--record-decisions",
        type=whole(least=0),
        default=RECORDS,
        metavar="N",
        help=f"keep records of the last N attempts, to explain them; 0 for none (default {RECORDS:,})",
    )
    own.add_argument(
        "--record-decisions-bytes",
        type=_size,
        default=BYTES,
        metavar="SIZE",
        help=f"memory limit for records, such as 64Mi; the oldest lose details first (default {BYTES >> 20}Mi)",
    )
    own.add_argument(
        "--annotate-decisions",
        type=go_bool,
        nargs="?",
        const=True,
        default=False,
        metavar="true|false",
        help="write the outcome of each attempt to the pod's annotations, as kube-scheduler-simulator does: verdicts "
        "and scores, up to 200Ki a pod (default false; needs permission to patch pods)",
    )
    own.add_argument(
        "--shutdown-grace-period",
        type=seconds,
        default=20.0,
        metavar="VALUE",
        help="how long in-flight binds may take after SIGTERM (default 20s)",
    )
    own.add_argument(
        "--stall-timeout",
        type=_delay,
        default=STALL_TIMEOUT,
        metavar="VALUE",
        help="fail /livez, give up the lease and exit if one scheduling attempt takes this long; 0 disables the check "
        f"(default {STALL_TIMEOUT:g}s)",
    )
    own.add_argument(
        "--yield-timeout",
        type=_delay,
        default=YIELD_TIMEOUT,
        metavar="VALUE",
        help="how long a bind may wait for another scheduler's pending pods that compete for the same capacity or "
        f"devices; 0 disables yielding (default {YIELD_TIMEOUT:g}s)",
    )
    own.add_argument(
        "--upstream-pod-reasons",
        type=go_bool,
        nargs="?",
        const=True,
        default=False,
        metavar="true|false",
        help="give waiting pods the reasons of Volcano and scheduler-plugins, for programs that read their conditions; "
        "autoscalers then add nodes for pods above a quota, and too few for Volcano gangs (default false)",
    )
    own.add_argument(
        "--max-reserved-nodes",
        type=_percentage,
        default=MAX_RESERVED_NODES,
        metavar="PERCENT",
        help="the share of the nodes that may be tainted at once, to keep other schedulers out of the capacity that "
        f"Berth's pods wait for; 0 disables reservations (default {MAX_RESERVED_NODES})",
    )
    own.add_argument(
        "--reservation-timeout",
        type=_timeout,
        default=RESERVATION_TIMEOUT,
        metavar="VALUE",
        help=f"how long a node stays reserved for a pod or gang that is not bound (default {RESERVATION_TIMEOUT:g}s)",
    )
    own.add_argument(
        "--cache-reconcile-period",
        type=_delay,
        default=RECONCILE_PERIOD,
        metavar="VALUE",
        help="compare the cache with the API server this often, and repair differences caused by lost watch events; "
        f"0 disables it (default {RECONCILE_PERIOD:g}s)",
    )
    own.add_argument(
        "--burst-interval",
        type=_interval,
        default=INTERVAL,
        metavar="VALUE",
        help=f"above {BUSY} attempts a second, process updates in batches at this interval, which saves CPU "
        f"and adds latency; a batch starts sooner once {ROUND} pods arrive; at most {_milliseconds(LONGEST)}, "
        "0, the default, disables batching",
    )
    own.add_argument(
        "--burst-event-delay",
        type=_delay,
        default=EVENT_DELAY,
        metavar="VALUE",
        help=f"above {BUSY} attempts a second, delay Events by up to this long so that the API server can bind "
        f"more pods; 0 writes them immediately (default {EVENT_DELAY:g}s)",
    )
    own.add_argument(
        "--scheduler-profiles",
        type=go_bool,
        nargs="?",
        const=True,
        default=False,
        metavar="true|false",
        help="let SchedulerProfile resources change weights and plugins of the profiles while the scheduler runs "
        "(default false; needs the CRD that the chart installs)",
    )
    add_volcano_flags(parser)
    add_scheduler_flags(parser)


def main(namespace: argparse.Namespace) -> int:
    """Run the scheduler until it is stopped, and return the exit code."""
    from scheduler.app.periodic import relax_collection
    from scheduler.cli import logs

    relax_collection()  # before the large imports, which would spend a tenth of their time collecting garbage
    try:
        settings = _settings(namespace)
        if settings.options.write_config_to:
            _write_config(settings)
            return OK
    except (ValueError, OSError) as exc:
        return complain(exc)
    logs.set_up(style=settings.options.logging_format, verbosity=settings.options.v)
    from scheduler.app.process import run_process
    from scheduler.assembly.errors import SettingsError, StartError

    try:
        return run_process(settings)
    except SettingsError as exc:
        return complain(exc)
    except StartError as exc:
        return complain(exc, code=FAILED)
    finally:
        logs.flush()


def _settings(namespace: argparse.Namespace) -> Settings:
    """Read and validate the flags and configuration files. Raises ValueError or OSError."""
    from msgspec.structs import replace

    from scheduler.assembly.settings import read_settings
    from scheduler.assembly.volcano_settings import read_volcano_settings

    if namespace.annotate_decisions and not (namespace.record_decisions and namespace.record_decisions_bytes):
        flag = "--record-decisions" if not namespace.record_decisions else "--record-decisions-bytes"
        raise ValueError(
            f"--annotate-decisions needs decision records, but {flag}=0 disables them: set only one of them"
        )
    settings = read_settings(namespace)
    volcano = read_volcano_settings(namespace, settings.config)
    ignored = [f"{flag} has no effect, as --config is given" for flag in settings.options.ignored]
    return replace(
        settings,
        warnings=(*settings.warnings, *ignored, *ineffective(namespace), *(volcano.conf.warnings if volcano else ())),
        volcano=volcano,
        context=namespace.context,
        self_check=_self_check(namespace.self_check),
        random_seed=namespace.random_seed,
        records=namespace.record_decisions,
        record_bytes=namespace.record_decisions_bytes,
        annotate=namespace.annotate_decisions,
        grace=namespace.shutdown_grace_period,
        stall_timeout=namespace.stall_timeout,
        yield_timeout=namespace.yield_timeout,
        upstream_pod_reasons=namespace.upstream_pod_reasons,
        max_reserved_nodes=namespace.max_reserved_nodes,
        reservation_timeout=namespace.reservation_timeout,
        reconcile_period=namespace.cache_reconcile_period,
        burst_interval=namespace.burst_interval,
        burst_event_delay=namespace.burst_event_delay,
        scheduler_profiles=namespace.scheduler_profiles,
    )


def _size(text: str) -> int:
    """Parse a quantity into bytes. Raises argparse.ArgumentTypeError."""
    try:
        size = quantity.value(text)
    except ValueError as exc:
        raise argparse.ArgumentTypeError(f"invalid size {text!r}: {exc}") from exc
    if size < 0:
        raise argparse.ArgumentTypeError(f"invalid size {text!r}: it is negative")
    return size


def _interval(text: str) -> float:
    """Parse the burst interval into seconds. Raises argparse.ArgumentTypeError."""
    interval = seconds(text)
    if not 0 <= interval <= LONGEST:
        raise argparse.ArgumentTypeError(f"invalid interval {text!r}: it is not between 0 and {_milliseconds(LONGEST)}")
    return interval


def _delay(text: str) -> float:
    """Parse a non-negative duration into seconds. Raises argparse.ArgumentTypeError."""
    delay = seconds(text)
    if delay < 0:
        raise argparse.ArgumentTypeError(f"invalid delay {text!r}: it is negative")
    return delay


def _timeout(text: str) -> float:
    """Parse a positive duration into seconds. Raises argparse.ArgumentTypeError."""
    timeout = seconds(text)
    if timeout <= 0:
        raise argparse.ArgumentTypeError(f"invalid timeout {text!r}: it must be positive")
    return timeout


def _percentage(text: str) -> int:
    """Parse a whole percentage, with or without its sign. Raises argparse.ArgumentTypeError."""
    digits = text.removesuffix("%")
    if not (digits.isascii() and digits.isdigit() and int(digits) <= 100):
        raise argparse.ArgumentTypeError(f"invalid percentage {text!r}: it must be a whole number from 0 to 100")
    return int(digits)


def _milliseconds(span: float) -> str:
    return f"{1000 * span:g}ms"


def _self_check(flag: bool | None) -> bool:
    if flag is not None:
        return flag
    text = os.environ.get(_SELF_CHECK_VARIABLE, "")
    value = parse_bool(text) if text else False
    if value is None:
        raise ValueError(f"the environment variable {_SELF_CHECK_VARIABLE} is {text!r}: set it to true or false")
    return value


def _write_config(settings: Settings) -> None:
    from scheduler.config.render import to_yaml

    Path(settings.options.write_config_to).write_text(to_yaml(settings.config), encoding="utf-8")
