"""Compares the CPU time of `berth simulate` with an earlier commit's, and with its own for ten times the input.

    python -m e2e.perf.growth --base a4a5083        2,000 new Deployments on 500 nodes, then 20,000
    python -m e2e.perf.growth --base HEAD^ --deployments 400 --rounds 5

Each round runs every case once, in alternating order. A ratio compares two runs of the same round, and the table
shows its median and range. The exit status does not depend on the figures.
"""

from __future__ import annotations

import argparse
import sys
import tempfile
from pathlib import Path
from statistics import median
from typing import TYPE_CHECKING, Final, NamedTuple

from e2e.perf.previous import NoBaseError, check_out
from e2e.perf.simulate import PROJECT, run
from e2e.perf.workloads import INPUTS, write

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

FACTOR: Final = 10
_DEPLOYMENTS_PER_NODE: Final = 4


class Case(NamedTuple):
    """The code in `tree` on one input. Its ratio is to the case `against`, if there is one."""

    name: str
    tree: Path
    deployments: int
    node_size: int = 1
    against: Case | None = None


def cases(base: str, tree: Path, deployments: int) -> list[Case]:
    """Return the cases for the commit `base`, whose files are in `tree`."""
    before = Case(base, tree, deployments)
    now = Case("this tree", PROJECT, deployments, against=before)
    larger = Case("ten times", PROJECT, FACTOR * deployments, against=now)
    return [before, now, larger, larger._replace(name="larger nodes", node_size=FACTOR)]


def measure(chosen: Sequence[Case], rounds: int, directory: Path) -> dict[Case, list[float]]:
    """Return each case's CPU seconds by round."""
    paths = {case: directory / f"{case.deployments}-{case.node_size}.json" for case in chosen}
    for case, path in paths.items():
        write(path, case.deployments, INPUTS["new"], case.node_size)
    write(small := directory / "small.json", 2 * _DEPLOYMENTS_PER_NODE, INPUTS["new"])
    for tree in {case.tree for case in chosen}:
        run(["scheduler"], small, "table", tree)  # compiles the modules, as an installation does
    seconds: dict[Case, list[float]] = {case: [] for case in chosen}
    for number in range(rounds):
        for case in reversed(chosen) if number % 2 else chosen:
            seconds[case].append(run(["scheduler"], paths[case], "table", case.tree).seconds)
            print(f"round {number + 1}, {case.name}: {seconds[case][-1]:.1f} s", file=sys.stderr)
    return seconds


def table(seconds: Mapping[Case, Sequence[float]]) -> str:
    """Return a line for each case, with its median CPU time and its ratio."""
    lines = [f"{'case':14}{'deployments':>12}{'nodes':>7}{'CPU s':>8}  ratio (range)"]
    for case, times in seconds.items():
        nodes = max(case.deployments // _DEPLOYMENTS_PER_NODE // case.node_size, 1)
        line = f"{case.name:14}{case.deployments:12,}{nodes:7,}{median(times):8.1f}"
        if case.against is not None:
            ratios = [own / other for own, other in zip(times, seconds[case.against], strict=True)]
            line += f"  {median(ratios):.2f} ({min(ratios):.2f}-{max(ratios):.2f}) to {case.against.name}"
        lines.append(line)
    return "\n".join(lines)


def main(arguments: Sequence[str] | None = None) -> int:
    """Print the table."""
    parser = argparse.ArgumentParser(prog="python -m e2e.perf.growth", description=__doc__)
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    parser.add_argument("--base", required=True, metavar="COMMIT", help="the commit to compare with")
    parser.add_argument("--deployments", type=int, default=2_000, help="in the smaller input (default %(default)s)")
    parser.add_argument("--rounds", type=int, default=3, help="(default %(default)s)")
    parser.add_argument("--small", action="store_true", help="skip the larger inputs, to afford more rounds")
    options = parser.parse_args(arguments)
    if min(options.deployments, options.rounds) < 1:
        parser.error("--deployments and --rounds must be at least 1")
    with tempfile.TemporaryDirectory(prefix="berth-growth-") as name:
        directory = Path(name)
        try:
            check_out(options.base, directory / "base")
        except NoBaseError as exc:
            parser.error(f"cannot compare with {options.base}: {exc}")
        chosen = cases(options.base, directory / "base", options.deployments)[: 2 if options.small else None]
        print(table(measure(chosen, options.rounds, directory)))
    return 0


if __name__ == "__main__":
    sys.exit(main())
