"""`berth help`."""

from __future__ import annotations

import pytest

from scheduler.cli.main import main


def test_lists_all_commands_without_a_topic(capsys):
    assert main(["help"]) == 0
    assert "commands:" in capsys.readouterr().out


def test_shows_the_flags_of_a_command(capsys):
    with pytest.raises(SystemExit) as ended:
        main(["help", "config"])
    assert ended.value.code == 0
    assert "--feature-gates" in capsys.readouterr().out
