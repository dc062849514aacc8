"""Flags before the command."""

import pytest

from scheduler.cli.global_flags import command_first
from scheduler.cli.main import COMMANDS, main


@pytest.mark.parametrize("flags", ["", "-n shop", "-nshop", "--namespace=shop", "-n run", "--context demo -A -o wide"])
def test_flags_move_behind_the_command(flags):
    assert command_first(f"{flags} pending -l a".split(), COMMANDS) == f"pending {flags} -l a".split()


@pytest.mark.parametrize("line", ["-n", "-n shop nonsense", "-n shop version"])
def test_unusable_flags_are_rejected(line):
    with pytest.raises(SystemExit, match="2"):
        main(line.split())
