"""`make advice`: checks the suggestions of `berth simulate` on generated cases."""

from __future__ import annotations

import argparse
import shlex
import sys
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from tests.advice.check import Tally, check, generate
from tests.advice.suites import SUITES

if TYPE_CHECKING:
    from collections import Counter


def main() -> int:
    """Check the cases, print the counts and failures, and return the exit status."""
    parser = argparse.ArgumentParser(prog="python -m tests.advice", description=__doc__)
    parser.add_argument("-n", type=int, default=2000, help="the number of cases")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--parallel", type=int, default=1, help="the number of processes")
    parser.add_argument("--suite", action="append", choices=[suite.name for suite in SUITES], help="default: all")
    parser.add_argument("--control", action="store_true", help="turn verification by reruns off; cases must then fail")
    parser.add_argument("--write", type=int, metavar="CASE", help="only write a case to build/advice/")
    flags = parser.parse_args()
    suites = [suite for suite in SUITES if suite.name in (flags.suite or [suite.name])]
    if flags.write is not None:
        (directory := Path("build/advice")).mkdir(parents=True, exist_ok=True)
        arguments = generate(flags.seed, flags.write, suites)[1].write(directory)
        sys.stdout.write(f"berth simulate -o wide {shlex.join(arguments)}\n")
        return 0
    one = partial(_check, flags.seed, ["--max-reruns=0"] if flags.control else [], [suite.name for suite in suites])
    with ProcessPoolExecutor(flags.parallel) as pool:
        total = sum(pool.map(one, range(flags.n), chunksize=10), Tally())
    lines = [
        *total.failures,
        f"cases: {_listed(total.cases)}",
        f"cases with suggestions: {_listed(total.advised)}",
        *(f"{name}: {number}" for name, number in total.counts.items()),
        f"changes: {_listed(total.kinds)}",
        f"failures: {len(total.failures)}",
    ]
    sys.stdout.write("\n".join(lines) + "\n")
    return int(bool(total.failures) != flags.control)


def _check(seed: int, flags: list[str], names: list[str], number: int) -> Tally:
    return check(seed, number, flags, [suite for suite in SUITES if suite.name in names])


def _listed(counts: Counter[str]) -> str:
    return f"{counts.total()} ({', '.join(f'{name} {number}' for name, number in counts.most_common())})"


if __name__ == "__main__":
    sys.exit(main())
