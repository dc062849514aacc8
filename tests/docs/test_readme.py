"""The README's simulations and the shipped examples run without a warning.

e2e/test_simulate_readme.py runs the commands that need a cluster.
"""

import shlex

import pytest

from scheduler.cli.main import build_parser, main
from tests.docs.console import ROOT, shell_lines

COMMANDS = [line for line in shell_lines(ROOT / "README.md") if line.startswith("berth ")]
OFFLINE = [line for line in COMMANDS if " -f " in line and "--from-cluster" not in line]
EXAMPLES = [line for line in shell_lines(ROOT / "deploy/README.md") if line.startswith("berth ")]


def test_finds_the_commands():
    assert len(COMMANDS) > len(OFFLINE) > 0
    assert EXAMPLES


@pytest.mark.parametrize("command", COMMANDS)
def test_every_command_has_valid_flags(command):
    build_parser().parse_args(shlex.split(command)[1:])  # exits otherwise


@pytest.mark.parametrize(
    "command", [*OFFLINE, *EXAMPLES, "berth simulate -f deploy/examples -o wide", "berth demo deploy/examples"]
)
def test_prints_no_warning(command, monkeypatch, capsys):
    monkeypatch.chdir(ROOT)
    assert main(shlex.split(command)[1:]) == 0
    assert "warning" not in capsys.readouterr().err


def test_an_unread_subdirectory_would_be_a_warning(tmp_path, capsys):
    (tmp_path / "sub").mkdir()
    (tmp_path / "sub/pods.yaml").symlink_to(ROOT / "deploy/examples/workloads.yaml")
    (tmp_path / "cluster.yaml").symlink_to(ROOT / "deploy/examples/cluster.yaml")
    assert main(["simulate", "-f", str(tmp_path)]) == 0
    assert "warning" in capsys.readouterr().err


def test_the_examples_give_the_same_result_with_subdirectories(capsys):
    arguments = ["simulate", "-f", str(ROOT / "deploy/examples")]
    assert main(arguments) == 0
    flat = capsys.readouterr()
    assert main([*arguments, "-R"]) == 0
    assert capsys.readouterr() == flat
