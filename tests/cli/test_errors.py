"""Error messages, warnings and exit codes."""

from __future__ import annotations

import pytest

from scheduler.cli.errors import BAD_INPUT, FAILED, complain, warn


@pytest.mark.parametrize(
    ("problem", "lines"),
    [
        (ValueError("not a number"), ["berth: error: not a number"]),
        (ValueError("a.yaml: first\na.yaml: second"), ["berth: error: a.yaml: first", "berth: error: a.yaml: second"]),
        (
            FileNotFoundError(2, "No such file or directory", "a.yaml"),
            ["berth: error: a.yaml: No such file or directory"],
        ),
        (KeyError(), ["berth: error: KeyError"]),
    ],
)
def test_prefixes_each_line_of_an_error(problem, lines, capsys):
    assert complain(problem) == BAD_INPUT
    assert capsys.readouterr().err.splitlines() == lines


def test_failure_and_bad_input_have_different_exit_codes():
    assert (complain("no", code=FAILED), BAD_INPUT) == (1, 2)


def test_prints_a_warning_to_stderr(capsys):
    warn("mind the gap")
    assert capsys.readouterr().err == "berth: warning: mind the gap\n"
