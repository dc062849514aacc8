"""`berth completion`. e2e/test_wheel.py runs the script in bash."""

import pytest

from scheduler.cli.main import main


@pytest.mark.parametrize(
    ("shell", "hook"),
    [("bash", "complete -o"), ("zsh", "compdef"), ("fish", "complete --command"), ("powershell", "Register-Argument")],
)
def test_the_script_registers_berth(capsys, shell, hook):
    assert main(["completion", shell]) == 0
    assert any(hook in line and "berth" in line for line in capsys.readouterr().out.splitlines())
