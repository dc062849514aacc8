"""The table of areas in CONTRIBUTING.md names existing tests and commands, and omits no test file."""

from __future__ import annotations

import re
from pathlib import Path

from e2e.oracle.cases.profiles import ALL as PROFILES
from tests.selection import areas
from tests.selection.areas import Area

ROOT = Path(__file__).parents[2]


def problems(table):
    tests = [path.relative_to(ROOT).as_posix() for top in ("tests", "e2e") for path in (ROOT / top).rglob("test_*.py")]
    patterns = [pattern for area in table for pattern in (*area.unit, *area.e2e)]
    targets = re.findall(r"^([\w-]+):", (ROOT / "Makefile").read_text(encoding="utf-8"), re.MULTILINE)
    commands = {*PROFILES, *(f"make {target}" for target in targets)}
    return [
        *(f"{one} has no tests" for one in patterns if not any(areas.covers([one], test) for test in tests)),
        *(f"{test} belongs to no area" for test in sorted(tests) if not areas.covers(patterns, test)),
        *(f"{one} is no profile or target" for area in table for one in area.conformance if one not in commands),
    ]


def test_the_table_matches_the_tests():
    found = problems(areas.read(ROOT))
    assert not found, "Update the table of areas in CONTRIBUTING.md:\n" + "\n".join(found)


def test_stale_and_missing_entries_are_reported():
    found = problems([Area("Queue", ("tests/queue", "tests/gone"), ("e2e/test_gone*.py",), ("spread", "make gone"))])
    assert {
        "tests/gone has no tests",
        "e2e/test_gone*.py has no tests",
        "tests/cache/test_nodes.py belongs to no area",
        "e2e/test_smoke.py belongs to no area",
        "make gone is no profile or target",
    } <= set(found)
    assert not [one for one in found if one.startswith(("tests/queue", "spread"))]


def test_durations_are_added_up_by_area(tmp_path):
    times = {"tests.queue.test_a": 1, "tests.queue.test_b.TestPop": 2, "tests.queues.test_c": 4, "e2e.test_page": 8}
    cases = "".join(f'<testcase classname="{name}" time="{time}"/>' for name, time in times.items())
    (report := tmp_path / "report.xml").write_text(f"<testsuites><testsuite>{cases}</testsuite></testsuites>")
    table = [Area("Queue", ("tests/queue",), ("e2e/test_page*.py",), ())]
    assert areas.durations(table, [report]) == {"Queue": (3, 8)}
