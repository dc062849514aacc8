"""Runs the differential test of outcomes: ``python -m e2e.outcomes --scenarios 200``."""

from __future__ import annotations

import argparse
import shutil
import sys
import tempfile
from collections import Counter
from pathlib import Path
from typing import TYPE_CHECKING

from e2e.outcomes.generate import scenario
from e2e.outcomes.real import perform
from e2e.outcomes.record import MISMATCHES, Record, mismatches, report
from e2e.outcomes.scenario import CHANGES

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence

_SCENARIOS_PER_CLUSTER = 100


def main(argv: Sequence[str] | None = None) -> int:
    """Print each mismatch and a summary. Return 1 if there is a mismatch."""
    parser = argparse.ArgumentParser(prog="python -m e2e.outcomes", description=__doc__)
    parser.add_argument("--scenarios", type=int, default=200, help="the number of scenarios")
    parser.add_argument("--seed", type=int, default=1, help="the seed of the first scenario")
    parser.add_argument("--keep", type=Path, metavar="FOLDER", help="save every scenario here, not only mismatches")
    parser.add_argument("--replay", type=Path, nargs="+", metavar="FOLDER", help="compare saved scenarios again")
    arguments = parser.parse_args(argv)
    if arguments.scenarios < 1 or arguments.seed < 0:
        parser.error("--scenarios must be at least 1, and --seed at least 0")
    if arguments.replay:
        for folder in arguments.replay:
            if not (folder / "real.json").is_file():
                parser.error(f"{folder} is not a saved scenario: it has no real.json")
        return int(bool(_compare(arguments.replay)))
    root = arguments.keep or Path(tempfile.mkdtemp(prefix="berth-outcomes-"))
    different = _compare(_perform(range(arguments.seed, arguments.seed + arguments.scenarios), root))
    if not arguments.keep:
        for folder in set(root.iterdir()) - different if different else [root]:
            shutil.rmtree(folder)
    return int(bool(different))


def _perform(seeds: range, root: Path) -> Iterator[Path]:
    """Perform the scenarios, and yield the folder of each one's record."""
    for start in range(0, len(seeds), _SCENARIOS_PER_CLUSTER):
        records = perform([*map(scenario, seeds[start : start + _SCENARIOS_PER_CLUSTER])])
        for record in records:
            record.save(root / str(record.seed))
        yield from (root / str(record.seed) for record in records)


def _compare(folders: Iterable[Path]) -> set[Path]:
    """Print the mismatches and the totals, and return the folders that have a mismatch."""
    different = set()
    counts: Counter[tuple[str, str]] = Counter()
    reasons: Counter[str] = Counter()
    for folder in folders:
        record, found = Record.load(folder), mismatches(folder)
        for column in ("unsafe" if record.failures else "safe", *found):
            counts.update([(record.change, column), ("all", column)])
        reasons.update({failure.partition(":")[0] for failure in record.failures})
        if found:
            different.add(folder)
            print(report(folder, found), flush=True)
    columns = ("safe", "unsafe", *MISMATCHES)
    print(f"{'change':10}", *columns, sep="  ")
    for change in (*CHANGES, "all"):
        print(f"{change:10}", *(f"{counts[change, column]:{len(column)}}" for column in columns), sep="  ")
    print("Unsafe scenarios by reason:", ", ".join(f"{reason} {count}" for reason, count in reasons.most_common()))
    return different


if __name__ == "__main__":
    sys.exit(main())
