"""Reads the table of areas in CONTRIBUTING.md, and adds up each area's durations from pytest's JUnit reports."""

from __future__ import annotations

import argparse
import re
from collections import Counter
from fnmatch import fnmatchcase
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple
from xml.etree import ElementTree

if TYPE_CHECKING:
    from collections.abc import Iterable


class Area(NamedTuple):
    """A row of the table. `unit` and `e2e` are folders, files or globs, relative to the repository's root."""

    name: str
    unit: tuple[str, ...]
    e2e: tuple[str, ...]
    conformance: tuple[str, ...]


def read(root: Path) -> list[Area]:
    """Return the areas, or none if there is no table."""
    page = root / "CONTRIBUTING.md"
    text = page.read_text(encoding="utf-8") if page.is_file() else ""
    areas = []
    for line in text.partition("\n| Area |")[2].partition("\n\n")[0].splitlines()[2:]:
        name, unit, _, e2e, _, conformance = line.strip("|").split("|")
        areas.append(
            Area(
                name.strip(),
                tuple(f"tests/{one}" for one in _quoted(unit)),
                tuple(f"e2e/test_{one}.py" for one in _quoted(e2e)),
                _quoted(conformance),
            )
        )
    return areas


def covers(patterns: Iterable[str], path: str) -> bool:
    """Return whether one of the folders, files or globs includes `path`."""
    return any(fnmatchcase(path, pattern) or fnmatchcase(path, f"{pattern}/*") for pattern in patterns)


def durations(areas: Iterable[Area], reports: Iterable[Path]) -> dict[str, tuple[float, float]]:
    """Return the seconds of each area's unit and end-to-end tests."""
    seconds: Counter[str] = Counter()
    for report in reports:
        for case in ElementTree.parse(report).iter("testcase"):
            module = re.sub(r"\.Test\w*", "", case.attrib["classname"])
            seconds[module.replace(".", "/") + ".py"] += float(case.attrib["time"])

    def total(patterns: tuple[str, ...]) -> float:
        return sum(value for path, value in seconds.items() if covers(patterns, path))

    return {area.name: (total(area.unit), total(area.e2e)) for area in areas}


def _quoted(cell: str) -> tuple[str, ...]:
    return tuple(re.findall(r"`([^`]+)`", cell))


if __name__ == "__main__":
    parser = argparse.ArgumentParser(prog="python -m tests.selection.areas", description=__doc__)
    parser.add_argument("reports", nargs="+", type=Path, metavar="REPORT", help="a file from pytest --junitxml")
    try:
        totals = durations(read(Path(__file__).parents[2]), parser.parse_args().reports)
    except (OSError, ElementTree.ParseError) as error:
        parser.error(f"cannot read a report: {error}")
    for name, (unit, e2e) in totals.items():
        print(f"{name}: unit {unit:.0f} s, end-to-end {e2e:.0f} s")  # noqa: T201
