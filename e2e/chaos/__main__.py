"""Inject seeded random faults into two Berth replicas and check the history. Exits with 1 on any violation."""

from __future__ import annotations

import argparse
import itertools
import logging
import tempfile
import time
from collections import Counter
from pathlib import Path
from typing import TYPE_CHECKING

from e2e import tools
from e2e.chaos import checker, lease_losses
from e2e.chaos.faults import DISRUPTIONS, KINDS
from e2e.chaos.history import PREEMPTOR, RIVAL, Audit, Gang, Lease, Pod, Write
from e2e.chaos.runner import Plan, count_faults, run

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from e2e.chaos.history import History

_EXAMPLES = 5
_SAFEGUARDS = ("fence", "holds", "groups", "bind_check", "ledger", "reservations", "precondition")


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command line and return the exit code."""
    parser = argparse.ArgumentParser(prog="python -m e2e.chaos", description=__doc__)
    parser.add_argument("--faults", type=int, default=1000, help="faults that must take effect (default %(default)s)")
    parser.add_argument("--seed", type=int, default=1, help="seed of faults and churn (default %(default)s)")
    parser.add_argument("--kinds", nargs="+", choices=KINDS, default=KINDS, metavar="KIND", help="any of %(choices)s")
    parser.add_argument("--no-fence", action="store_true", help="negative control: a deposed leader keeps writing")
    parser.add_argument("--no-holds", action="store_true", help="negative control: devices in flight count as free")
    parser.add_argument("--no-groups", action="store_true", help="negative control: members do not name their group")
    parser.add_argument("--no-bind-check", action="store_true", help="negative control: no last check before a bind")
    parser.add_argument("--no-ledger", action="store_true", help="negative control: vGPU shares are not counted")
    parser.add_argument("--no-reservations", action="store_true", help="negative control: no node is reserved")
    parser.add_argument("--no-precondition", action="store_true", help="negative control: taints are overwritten")
    parser.add_argument("--recovery", type=float, default=120.0, help="seconds to pass an audit (default %(default)s)")
    parser.add_argument("--output", type=Path, default=Path("build/chaos"), help="for logs (default %(default)s)")
    options = parser.parse_args(arguments)
    if options.faults < 1:
        parser.error("--faults must be at least 1")
    options.output.mkdir(parents=True, exist_ok=True)
    directory = Path(tempfile.mkdtemp(prefix=f"seed-{options.seed}-", dir=options.output)).resolve()
    print(f"logs and history: {directory}", flush=True)
    sabotage = tuple(name.replace("_", "-") for name in _SAFEGUARDS if getattr(options, f"no_{name}"))
    plan = Plan(
        faults=options.faults,
        seed=options.seed,
        kinds=tuple(options.kinds),
        sabotage=sabotage,
        recovery=options.recovery,
    )
    try:
        history = run(plan, directory)
    except tools.ToolError as exc:
        parser.exit(1, f"error: {exc}\n")
    replay = checker.Checker(history)
    faults, violations = count_faults(history), replay.advance()
    _print_table(f"Faults that took effect: {faults.total()}", {kind: faults[kind] for kind in plan.kinds})
    _print_table("Activity", _activity(history, replay))
    _print_lease_losses(lease_losses.explain(history, DISRUPTIONS))
    _print_violations(violations)
    return 1 if violations else 0


def _activity(history: History, replay: checker.Checker) -> dict[str, int]:
    holders = (record.holder for record in history if isinstance(record, Lease) and record.holder)
    gangs = {one.gang for one in history if isinstance(one, Pod) and one.gang and one.node}
    roles = {one.name: one.role for one in history if isinstance(one, Pod) and one.node}
    return {
        "seconds": round(history[-1].time - history[0].time),
        "pods bound": sum(role != RIVAL for role in roles.values()),
        "pods bound by the rival": sum(role == RIVAL for role in roles.values()),
        "overcommits in a race": replay.room.races,
        "  with a preemptor": replay.reservations.races,
        "preemptors bound": sum(role == PREEMPTOR for role in roles.values()),
        "reservations": replay.reservations.count,
        "pods bound with devices": len(
            {one.name for one in history if isinstance(one, Pod) and one.driver and one.node}
        ),
        "gangs bound": len(gangs),
        **Counter(f"  in {one.queue}" for one in history if isinstance(one, Gang) and one.name in gangs),
        "leader changes": sum(old != new for old, new in itertools.pairwise(holders)),
        "audits": sum(isinstance(record, Audit) for record in history),
        **Counter(f"writes over {record.protocol}" for record in history if isinstance(record, Write)),
    }


def _print_lease_losses(losses: list[lease_losses.Loss]) -> None:
    _print_table(f"Leases lost: {len(losses)}", Counter(loss.cause for loss in losses))
    for loss in losses:
        if loss.cause not in DISRUPTIONS:
            shares = ", ".join(f"{cause} {seconds:.1f} s" for cause, seconds in loss.seconds.items()) or loss.cause
            print(f"{_when(loss.time)} {loss.process} lost the lease outside a leader fault: {shares}")


def _print_violations(violations: list[checker.Violation]) -> None:
    by_check = {name: [found for found in violations if found.check == name] for name in checker.CHECKS}
    _print_table(f"Violations: {len(violations)}", {name: len(found) for name, found in by_check.items()})
    for found in by_check.values():
        for violation in found[:_EXAMPLES]:
            print(f"{_when(violation.time)} {violation.check}: {violation.detail}")


def _when(moment: float) -> str:
    clock = time.strftime("%X", time.localtime(moment + time.time() - time.monotonic()))
    return f"{clock} (history time {moment:.3f})"


def _print_table(title: str, counts: Mapping[str, int]) -> None:
    print(f"\n{title}", *(f"  {name:24}{count:7}" for name, count in counts.items()), sep="\n")


if __name__ == "__main__":
    logging.getLogger("asyncio").setLevel(logging.ERROR)  # It warns of every response to a replica that has gone.
    raise SystemExit(main())
