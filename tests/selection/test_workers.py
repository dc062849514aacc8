"""`make unit` and `make changed` pass on the selection, and start workers only for a large one."""

from __future__ import annotations

import os
import shlex
import subprocess
import sys
from pathlib import Path

import pytest

from tests.selection.workers import SMALL

ROOT = Path(__file__).parents[2]


def make(venv, *arguments, **env):
    command = ["make", "--silent", f"VENV={venv}", f"--old-file={venv}/.dev", *arguments]
    env = {"PATH": os.environ["PATH"], "PYTEST_XDIST_AUTO_NUM_WORKERS": "1", **env}
    return subprocess.run(command, cwd=ROOT, env=env, capture_output=True, text=True, check=True).stdout


def install(venv, name, script):
    (venv / "bin").mkdir(exist_ok=True)
    (venv / "bin" / name).write_text(f"#!/bin/sh\n{script}\n")
    (venv / "bin" / name).chmod(0o755)


@pytest.fixture
def arguments_of(tmp_path):
    """Run make with programs that print their arguments."""
    for name in ("pytest", "python"):
        install(tmp_path, name, 'printf "%s\\n" "$@"')
    return lambda *arguments, **env: make(tmp_path, *arguments, **env).splitlines()


@pytest.mark.parametrize("target", ["unit", "changed"])
@pytest.mark.parametrize("expression", ["backoff", "heap and not (pop or push)", """it's "quoted" `too`; *"""])
def test_the_keyword_expression_stays_one_argument(arguments_of, target, expression):
    assert arguments_of(target, f"K={expression}")[-2:] == ["-k", expression]


def test_paths_and_the_base_are_passed_on(arguments_of):
    assert arguments_of("unit", "T=tests/queue tests/api")[:3] == ["tests/queue", "tests/api", "-p"]
    assert "--base=HEAD@{2 days ago}" in arguments_of("changed", "BASE=HEAD@{2 days ago}")


@pytest.mark.parametrize("target", ["unit", "changed"])
def test_exported_variables_do_not_narrow_the_selection(arguments_of, target):
    assert arguments_of(target, T="tests/queue", K="backoff", BASE="other") == arguments_of(target)


@pytest.mark.parametrize(
    ("files", "keyword", "has_workers"), [(SMALL, "", False), (SMALL + 1, "", True), (SMALL + 1, "one or two", False)]
)
def test_only_a_large_selection_starts_workers(tmp_path, files, keyword, has_workers):
    install(tmp_path, "pytest", f'exec {shlex.quote(sys.executable)} -m pytest -p no:cacheprovider "$@"')
    for number in range(files):
        (tmp_path / f"test_{number}.py").write_text("def test_one():\n    assert 1 + 1 == 2\n")
    output = make(tmp_path, "unit", f"T={tmp_path}", f"K={keyword}")
    assert f"{files} passed" in output
    assert ("1 worker" in output) == has_workers
