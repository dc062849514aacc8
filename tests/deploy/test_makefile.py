"""Which commands the Makefile runs."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]


@pytest.fixture
def make(tmp_path):
    """Run make with a virtual environment whose programs print their arguments, one on each line."""
    (tmp_path / "bin").mkdir()
    for name in ("berth", "python"):
        (tmp_path / "bin" / name).write_text('#!/bin/sh\nprintf "%s\\n" "$@"\n')
        (tmp_path / "bin" / name).chmod(0o755)

    def run(*arguments, **env):
        command = ["make", f"VENV={tmp_path}", f"--old-file={tmp_path}/.run", *arguments]
        env = {"PATH": os.environ["PATH"], "HOME": "/home/a user", **env}
        return subprocess.run(command, cwd=ROOT, env=env, capture_output=True, text=True, check=False)

    return run


@pytest.mark.parametrize("arguments", [[], ["--environment-overrides"], ["KUBECONFIG="]])
def test_an_exported_kubeconfig_selects_no_cluster(make, arguments):
    env = {"KUBECONFIG": "/production", "CLUSTER": "production"}
    assert make("run", *arguments, **env).stdout.split() == ["demo"]
    assert "make smoke KUBECONFIG=FILE" in make("smoke", *arguments, **env).stderr


@pytest.mark.parametrize("target", ["run", "smoke"])
@pytest.mark.parametrize(
    ("given", "used"), [("~/.kube/config", "/home/a user/.kube/config"), ("it's a/~/file", "it's a/~/file")]
)
def test_a_kubeconfig_on_the_command_line_is_used(make, target, given, used):
    arguments = make(target, f"KUBECONFIG={given}", KUBECONFIG="/production").stdout.splitlines()
    assert arguments[arguments.index("--kubeconfig") + 1] == used
    assert "--leader-elect=false" not in arguments


def test_make_test_needs_no_end_to_end_tools(make):
    commands = make("--dry-run", "test").stdout
    assert "pytest tests" in commands
    assert "e2e" not in commands


def test_ci_runs_each_suite_once(make):
    commands = make("--dry-run", "test", "test-all").stdout
    assert commands.count("pytest tests") == 1
    assert "--last-failed" not in commands


@pytest.mark.parametrize("long", [False, True])
@pytest.mark.parametrize("alone", [False, True])
def test_each_end_to_end_test_belongs_to_one_command(make, long, alone):
    def selections(*targets):
        expressions = re.findall(r'pytest e2e -m "?([a-z ]+)', make("--dry-run", *targets).stdout)
        return sum(eval(expression, {"long": long, "alone": alone}) for expression in expressions)

    assert (selections("test", "test-all"), selections("e2e-long")) == ((0, 1) if long else (1, 0))


def test_all_missing_prerequisites_are_named_at_once(tmp_path):
    command = [shutil.which("bash"), ROOT / ".ci" / "prerequisites", "false"]
    result = subprocess.run(command, env={"PATH": str(tmp_path)}, capture_output=True, text=True, check=False)
    assert result.returncode == 1
    for name in ("Chromium", "Go", "micromamba", "the C kernels"):
        assert f"make test-all needs {name}" in result.stderr
