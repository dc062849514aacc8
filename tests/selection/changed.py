"""Runs the unit tests that belong to the changed files. `make changed` runs this."""

# ruff: noqa: T201

from __future__ import annotations

import argparse
import shlex
import subprocess
import sys
from pathlib import Path, PurePosixPath
from typing import TYPE_CHECKING, NamedTuple

from tests.selection import areas, git
from tests.selection.rules import Repository

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence


class Selection(NamedTuple):
    """The changed files, their unit and end-to-end test files, and the changed files that have no tests."""

    changed: list[str]
    unit: list[str]
    e2e: list[str]
    unmatched: list[str]


def select(root: Path, base: str) -> Selection:
    """Select the tests for the changes since `base`. Raises git.GitError."""
    repository = Repository(root, git.all_files(root))
    found = {path: repository.tests_for(path) for path in git.changed_files(root, base)}
    tests = set().union(*found.values())
    mirrored = [path.replace("scheduler/", "tests/", 1) for path in found if path.startswith("scheduler/")]
    for area in areas.read(root):
        if any(areas.covers(area.unit, path) for path in mirrored):
            tests |= {test for test in repository.tests if areas.covers(area.e2e, test)}
    return Selection(
        changed=list(found),
        unit=sorted(test for test in tests if test.startswith("tests/")),
        e2e=sorted(test for test in tests if test.startswith("e2e/")),
        unmatched=[path for path, own in found.items() if not own],
    )


def main(arguments: Sequence[str] | None = None) -> int:
    """Return pytest's exit code, 0 if there is nothing to run, or 2 if git fails."""
    parser = argparse.ArgumentParser(prog="python -m tests.selection.changed", description=__doc__, allow_abbrev=False)
    parser.add_argument("--base", default="", help="include the commits that this one lacks (default: the main branch)")
    parser.add_argument("--list", action="store_true", help="print the test files instead of running them")
    parser.add_argument("pytest", nargs="*", metavar="-- ARGUMENT", help="further arguments for pytest")
    options = parser.parse_args(arguments)
    try:
        root = git.top_level(Path.cwd())
        base = options.base or git.default_base(root)
        selection = select(root, base)
    except git.GitError as error:
        print(f"error: {error}", file=sys.stderr)
        return 2
    print(f"Files changed since {base}: {len(selection.changed)}. Unit test files: {len(selection.unit)}.", flush=True)
    code = 0
    if options.list:
        _print_paths("Unit tests:", selection.unit)
    elif selection.unit:  # Without paths, pytest would run everything.
        command = [sys.executable, "-m", "pytest", *sorted(set(map(_pytest_path, selection.unit))), *options.pytest]
        code = subprocess.run(command, cwd=root, check=False).returncode
    _print_paths("No tests found for:", selection.unmatched)
    if selection.e2e:
        print("Related end-to-end tests were not run:\n  .venv/bin/pytest", *map(_quoted, selection.e2e))
    return code


def _pytest_path(path: str) -> str:
    """Return `path`, or the folder above it if pytest would read its name as a test's id."""
    while "[" in path or "::" in path:
        path = str(PurePosixPath(path).parent)
    return path


def _quoted(path: str) -> str:
    return shlex.quote(path) if path.isprintable() else ascii(path)


def _print_paths(title: str, paths: Iterable[str]) -> None:
    if lines := [f"  {_quoted(path)}" for path in paths]:
        print(title, *lines, sep="\n")


if __name__ == "__main__":
    sys.stdout.reconfigure(errors="backslashreplace")
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
