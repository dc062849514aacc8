"""`berth demo`: runs the scheduler on an in-process cluster and explains the results."""

from __future__ import annotations

import asyncio
import shlex
import sys
from pathlib import Path
from typing import TYPE_CHECKING, Final

from scheduler.cli.errors import OK, complain, note
from scheduler.cli.parsers import add_command
from scheduler.escaping import escape_line, unwrapped

if TYPE_CHECKING:
    import argparse
    from collections.abc import Sequence

    from scheduler.cli.parsers import SubParsers
    from scheduler.explain.text.grid import Part
    from scheduler.simulate.decisions import PodDecision
    from scheduler.simulate.demo import DemoReport

_EXAMPLES: Final = Path(__file__).parents[1] / "simulate" / "examples"
_GREEN: Final = "\x1b[32m"
_RESET: Final = "\x1b[0m"


def add_parser(subparsers: SubParsers) -> None:
    """Add the subcommand's parser."""
    parser = add_command(
        subparsers,
        "demo",
        help="schedule manifests on an in-process cluster and explain the results",
        description=(
            "Run the scheduler on a cluster inside this process. Its nodes, and the Pods that ask for\n"
            "schedulerName: berth, are read from manifests. It ends when nothing more can be placed."
        ),
        epilog="examples:\n  berth demo\n  berth demo nodes.yaml workloads/\n",
    )
    parser.add_argument(
        "filename", nargs="*", metavar="FILE", help="files or directories (default: a built-in example)"
    )
    parser.add_argument("--seed", type=int, default=0, metavar="N", help="tie-breaking seed (default 0)")


def main(namespace: argparse.Namespace) -> int:
    """Run the command and return its exit status."""
    from scheduler.simulate.admission import AdmissionError
    from scheduler.simulate.inputs.manifests import ManifestError
    from scheduler.simulate.world import ChangeError

    try:
        return _main(namespace.filename or [str(_EXAMPLES)], namespace.seed)
    except (ManifestError, AdmissionError, ChangeError) as exc:
        return complain(exc)


def _main(paths: Sequence[str], seed: int) -> int:
    from scheduler.assembly.configuration import all_plugins, read_config
    from scheduler.cli.simulate.inputs import base_world
    from scheduler.config.features import FeatureGates
    from scheduler.explain.text.grid import show
    from scheduler.simulate.demo import Demo
    from scheduler.simulate.inputs.manifests import read_manifests

    gates, registry = FeatureGates(), all_plugins()
    manifests = read_manifests(paths)
    manifests.declare(())
    world, notes = base_world(manifests)
    config = read_config("", gates=gates, registry=registry)
    demo = Demo(world.objects(), config, registry=registry, gates=gates, bound=_print_bound, seed=seed, world=world)
    print(f"{' '.join(paths)}: {demo.summary}\n")
    report = asyncio.run(demo.run())
    for remark in (*manifests.notes, *notes, *manifests.findings, *demo.findings()):
        note(str(remark))
    show(sys.stdout, [*_report_parts(report), *_next_steps(paths)])
    return OK


def _print_bound(decision: PodDecision) -> None:
    pod, node = (escape_line(text, sys.stdout.encoding) for text in (decision.pod, f"{decision.node:<8}"))
    if sys.stdout.isatty():
        node = f"{_GREEN}{node}{_RESET}"
    print(f"{pod:<24} -> {node} {_reason(decision)}", file=unwrapped(sys.stdout))


def _reason(decision: PodDecision) -> str:
    record = decision.record
    fit, total = len(record.feasible), len(record.feasible) + len(record.infeasible)
    if not fit:
        return decision.message
    if fit == 1:
        return f"the only one of {total} nodes that fits"
    points = record.feasible[decision.node or ""].total
    ties = len(record.best) - 1
    what = f"as many as {ties} other{'' if ties == 1 else 's'}" if ties else "the most"
    return f"{points} points, {what}; {fit} of {total} nodes fit"


def _report_parts(report: DemoReport) -> list[Part]:
    from scheduler.explain.text import table, whynot
    from scheduler.explain.text.grid import Styled
    from scheduler.simulate.decisions import SCHEDULED, UNSCHEDULABLE

    parts: list[Part] = []
    bound = len(report.with_status(SCHEDULED))
    parts.append(Styled(f"\n{bound} bound in {report.seconds * 1000:.0f} ms, {report.left} left"))
    if (clearest := report.clearest) is not None:
        parts.append(Styled(f"\nWhy {clearest.pod} is on {clearest.node}", "bold"))
        parts += table.scores(clearest.record, chosen=clearest.node or "")
    if (pending := report.pending) is not None:
        parts.append(Styled(f"\nWhy {pending.pod} stays pending", "bold"))
        parts.append(table.rejections(pending.record.infeasible))
        if pending.why_not is not None:
            parts += whynot.helps(pending.why_not)
        parts.append(Styled(f"its event: {pending.message}", "dim"))
    if others := [each for each in report.decisions if each.status not in (SCHEDULED, UNSCHEDULABLE)]:
        parts.append(Styled("\nOther pods that do not run", "bold"))
        parts += [Styled(f"{decision.pod}: {decision.message}") for decision in others]
    if report.gated:
        parts.append(Styled("\nGated pods", "bold"))
        for decision in report.gated:
            parts.append(Styled(f"{decision.pod}: {decision.message}"))
            parts += whynot.helps(decision.why_not) if decision.why_not is not None else []
    return parts


def _next_steps(paths: Sequence[str]) -> list[Part]:
    from scheduler.explain.text.grid import Styled

    files = " ".join(f"-f {shlex.quote(path)}" for path in paths)
    steps = {
        f"berth simulate {files} -o wide": "every score of every pod",
        "berth run": "schedule the pods of a real cluster that ask for it",
    }
    width = min(max(map(len, steps)), 48)  # the path of the built-in example can be long
    return [Styled("\nNext", "bold"), *(Styled(f"{step:<{width}}   {what}") for step, what in steps.items())]
