"""Compares the scheduling of pod groups with kube-scheduler's: ``python -m e2e.gangs check``."""

from __future__ import annotations

import argparse
import sys
from pathlib import Path
from typing import TYPE_CHECKING

from e2e.gangs import cluster, recordings
from e2e.gangs.scenarios import theme

if TYPE_CHECKING:
    from e2e.gangs.lane import Lane


def main() -> int:
    """Print each difference and a summary. Return 1 if a scenario differs."""
    parser = argparse.ArgumentParser(prog="python -m e2e.gangs", description=__doc__)
    parser.add_argument("command", choices=("check", "record", "show"))
    parser.add_argument("seeds", type=int, nargs="*", help="default: all recorded scenarios")
    parser.add_argument(
        "--scheduler", choices=(cluster.BERTH, cluster.KUBE_SCHEDULER), default=cluster.BERTH, help="what to check"
    )
    parser.add_argument("--lanes", type=int, default=9, help="the number of scenarios that run at a time")
    parser.add_argument("--logs", type=Path, help="a directory that keeps the logs")
    arguments = parser.parse_args()
    seeds = arguments.seeds or recordings.seeds()
    if arguments.lanes < 1:
        parser.error("--lanes must be at least 1")
    if arguments.command != "record" and (missing := sorted({*seeds} - {*recordings.seeds()})):
        parser.error(f"scenarios {missing} are not recorded; use the command record first")
    if arguments.command == "show":
        print("\n".join(line for seed in seeds for line in recordings.describe(seed)))
        return 0
    gates = {seed: theme(seed).gates for seed in seeds}
    with cluster.started(arguments.logs) as running:
        if arguments.command == "record":
            running.run(cluster.KUBE_SCHEDULER, _record, gates, lanes=arguments.lanes)
            return 0
        different = sum(running.run(arguments.scheduler, _differs, gates, lanes=arguments.lanes).values())
    steps = sum(len(recordings.load(seed)) for seed in seeds)
    print(f"{len(seeds)} scenarios, {steps} steps: {different} scenarios differ")
    return int(different > 0)


def _record(lane: Lane, seed: int) -> None:
    steps = recordings.record(lane, seed)
    recordings.save(seed, steps)
    print(f"scenario {seed} ({theme(seed).name}): {len(steps)} steps recorded", flush=True)


def _differs(lane: Lane, seed: int) -> bool:
    found = recordings.replay(lane, recordings.load(seed))
    print(f"scenario {seed} ({theme(seed).name}) in {lane.name}:", "\n".join(found) or "same", flush=True)
    return bool(found)


if __name__ == "__main__":
    sys.exit(main())
