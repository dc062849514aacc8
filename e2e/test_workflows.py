"""The GitHub workflows, checked by actionlint."""

from __future__ import annotations

import subprocess

import pytest

from e2e import tools
from e2e.chart import ROOT

WORKFLOWS = ROOT / ".github" / "workflows"


def actionlint(file: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
    command = [tools.binary("actionlint"), file]
    return subprocess.run(command, cwd=WORKFLOWS, input=stdin, capture_output=True, text=True, check=False)


@pytest.mark.parametrize("name", sorted(path.name for path in WORKFLOWS.iterdir()))
def test_the_workflow_is_valid(name: str):
    result = actionlint(name)
    assert result.returncode == 0, result.stdout + result.stderr


def test_a_mistyped_expression_is_found():
    result = actionlint("-", (WORKFLOWS / "tests.yaml").read_text().replace("matrix.python", "matrix.mistyped"))
    assert result.returncode != 0
    assert '"mistyped" is not defined' in result.stdout
