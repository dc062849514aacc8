"""`berth shadow`: recomputes another scheduler's decisions on the same state and reports the agreement."""

from __future__ import annotations

import argparse
import asyncio
import sys
from typing import TYPE_CHECKING, Any, Final

from scheduler.cli.errors import FAILED, OK, complain, warn
from scheduler.cli.gates import add_gate_flags
from scheduler.cli.parsers import add_command, whole
from scheduler.config.flags import seconds
from scheduler.escaping import unwrapped

if TYPE_CHECKING:
    from scheduler.assembly.settings import Settings
    from scheduler.cli.parsers import SubParsers
    from scheduler.config.types import KubeSchedulerConfiguration
    from scheduler.shadow.report import Observation, Report, Tally
    from scheduler.shadow.service import ShadowService

_DESCRIPTION = """\
Watch another scheduler, recompute each of its decisions on the same cluster state with every node
scored, and report how often the two agree. Nothing is written to the cluster: list and watch permissions suffice.

A decision agrees exactly if the chosen node is among Berth's best (kube-scheduler breaks ties at random), or if no
node fits for either. Only these count for the headline and for --fail-below. The others are OtherOrder (it agrees once
overlapping binds are counted in queue order), Sampled (it agrees for a sample of the nodes such as kube-scheduler
scores) or Different, with the plugins that cause the difference."""

_EPILOG = """\
examples:
  berth shadow                                      kube-scheduler's own pods, until Ctrl-C
  berth shadow --config kube-scheduler.yaml         ... using its configuration
  berth shadow --decisions 1000 --fail-below 90     for a pipeline: exit code 1 if less than 90 % agree exactly
  berth shadow --for 1h -o jsonl > decisions.jsonl  one line per decision, then the report
  berth shadow --secure-port 10260                  with berth_observed_* on /metrics

Exit codes: 0 done (also by Ctrl-C), 1 failed, no decision seen or below --fail-below, 2 bad input.

documentation, in Berth's source repository: docs/shadow.md
"""

_MAX_DIFFERENCES: Final = 10
_DEFAULT_SCHEDULER: Final = "default-scheduler"


def add_parser(subparsers: SubParsers) -> None:
    """Add the subcommand's parser."""
    parser = add_command(
        subparsers,
        "shadow",
        help="compare another scheduler's decisions with Berth's, without binding anything",
        description=_DESCRIPTION,
        epilog=_EPILOG,
    )
    parser.add_argument(
        "--scheduler-name",
        action="append",
        default=[],
        metavar="NAME",
        help=f"scheduler to observe (may be repeated; default: the profiles of --config, or {_DEFAULT_SCHEDULER})",
    )
    parser.add_argument("--config", default="", metavar="FILE", help="the observed scheduler's configuration")
    add_gate_flags(parser)
    parser.add_argument("--kubeconfig", default=None, metavar="FILE", help="kubeconfig file (default: $KUBECONFIG)")
    parser.add_argument("--context", default="", metavar="NAME", help="kubeconfig context")
    parser.add_argument(
        "--decisions", type=whole(least=1), default=None, metavar="N", help="stop after this many decisions"
    )
    parser.add_argument(
        "--for", type=seconds, default=None, dest="span", metavar="TIME", help="stop after a duration such as 10m"
    )
    parser.add_argument(
        "--fail-below",
        type=_percentage,
        default=None,
        metavar="PERCENT",
        help="exit with 1 if exact agreement is lower",
    )
    parser.add_argument(
        "-o",
        "--output",
        default="table",
        choices=("table", "json", "jsonl"),
        help="table (default), json, or jsonl (one line per decision, then the report)",
    )
    serving = parser.add_argument_group("serving /metrics, with the access control of `berth run`")
    serving.add_argument("--secure-port", type=int, default=0, metavar="PORT", help="HTTPS port (default 0: disabled)")
    serving.add_argument("--bind-address", default="0.0.0.0", metavar="IP", help="default 0.0.0.0")
    serving.add_argument("--authentication-kubeconfig", default="", metavar="FILE", help="as in kube-scheduler")
    serving.add_argument("--authorization-kubeconfig", default="", metavar="FILE", help="as in kube-scheduler")


def main(namespace: argparse.Namespace) -> int:
    """Observe until a limit is reached or the user stops it, print the report, and return the exit status."""
    from scheduler.assembly.errors import SettingsError, StartError
    from scheduler.cli import logs
    from scheduler.client.supervise import TaskDiedError

    try:
        settings = _settings(namespace)
    except (ValueError, OSError, SettingsError) as exc:
        return complain(exc)
    logs.set_up(style="text", verbosity=0)
    try:
        report = asyncio.run(_observe(namespace, settings))
    except SettingsError as exc:
        return complain(exc)
    except (StartError, TaskDiedError) as exc:
        return complain(exc, code=FAILED)
    finally:
        logs.flush()
    _print(namespace.output, report)
    return _exit_code(report, namespace.fail_below)


def _exit_code(report: Report, fail_below: float | None) -> int:
    from scheduler.shadow.report import Outcome

    if not report.observed:
        names = ", ".join(report.schedulers)
        return complain(f"no decision of {names} was compared: check --scheduler-name, or observe longer", code=FAILED)
    percent = 100 * report.outcomes[Outcome.AGREED] / report.observed
    if fail_below is not None and percent < fail_below:
        return complain(f"{percent:.2f}% agree exactly, less than --fail-below {fail_below:g}", code=FAILED)
    return OK


def _settings(namespace: argparse.Namespace) -> Settings:
    """Read and validate the settings. Raises SettingsError, OSError, or ValueError and its subclasses."""
    from msgspec.structs import replace

    from scheduler.assembly.settings import read_settings
    from scheduler.shadow.service import default_profiles, observed_config

    names = list(dict.fromkeys(namespace.scheduler_name))

    def observed(config: KubeSchedulerConfiguration) -> KubeSchedulerConfiguration:
        config = (
            observed_config(config, names)
            if namespace.config
            else default_profiles(config, names or [_DEFAULT_SCHEDULER])
        )
        if not namespace.kubeconfig:
            return config
        return replace(config, client_connection=replace(config.client_connection, kubeconfig=namespace.kubeconfig))

    settings = read_settings(namespace, adjusted=observed)
    for warning in settings.warnings:
        warn(warning)
    return settings


async def _observe(namespace: argparse.Namespace, settings: Settings) -> Report:
    from scheduler.app.process import StopSignals
    from scheduler.shadow.service import Extent, ShadowService

    extent = Extent(namespace.decisions, namespace.span)
    arguments: dict[str, Any] = {"context": namespace.context, "extent": extent}
    if namespace.output == "jsonl":
        arguments["on_observation"] = _print_line

    async def run(service: ShadowService) -> Report:
        StopSignals(service.stop).install()
        return await service.run()

    if not sys.stderr.isatty():
        return await run(ShadowService(settings, **arguments))
    from rich.console import Console

    console = Console(file=unwrapped(sys.stderr))
    with console.status("reading the cluster") as status:

        def show(tally: Tally, waiting: int) -> None:
            report = tally.report()
            counts = ", ".join(f"{count} {outcome}" for outcome, count in report.outcomes.items() if count)
            status.update(f"{report.observed} decisions ({counts or 'none yet'}), {waiting} pods waiting; Ctrl-C stops")

        return await run(ShadowService(settings, on_progress=show, **arguments))


def _print_line(observation: Observation) -> None:
    import msgspec

    sys.stdout.buffer.write(msgspec.json.encode(observation) + b"\n")
    sys.stdout.buffer.flush()


def _print(output: str, report: Report) -> None:
    import msgspec

    if output == "table":
        from scheduler.explain.text.grid import show
        from scheduler.shadow.text import report_parts

        show(sys.stdout, report_parts(report, limit=_MAX_DIFFERENCES))
        return
    encoded = msgspec.json.encode(report)
    if output == "json":
        encoded = msgspec.json.format(encoded, indent=2)
    sys.stdout.buffer.write(encoded + b"\n")
    sys.stdout.buffer.flush()


def _percentage(text: str) -> float:
    try:
        value = float(text)
    except ValueError:
        value = -1.0
    if not 0 <= value <= 100:
        raise argparse.ArgumentTypeError(f"{text!r} is not a number from 0 to 100")
    return value
