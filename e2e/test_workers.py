"""Parallel runs keep the tests of a group on one worker. Otherwise each worker repeats their set-up."""

import re
import subprocess
import sys

import pytest

from e2e.berth import ROOT


@pytest.mark.parametrize(("distribution", "workers"), [("loadgroup", 1), ("load", 2)], ids=["grouped", "control"])
def test_the_tests_of_a_file_go_to_one_worker(distribution, workers):
    command = [sys.executable, "-m", "pytest", "e2e/test_stages.py", "-v", "-n2", f"--dist={distribution}"]
    output = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True).stdout
    assert len(set(re.findall(r"^\[(gw\d)\] .* PASSED", output, re.MULTILINE))) == workers
