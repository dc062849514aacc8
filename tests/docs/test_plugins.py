"""Runs every sample of docs/plugin-tutorial.md."""

import re
import shlex
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
BLOCKS = re.findall(
    r"^```(\w*)\n(.*?)^```", (ROOT / "docs/plugin-tutorial.md").read_text(encoding="utf-8"), re.MULTILINE | re.DOTALL
)
FILES = {text.splitlines()[0].removeprefix("# "): text for language, text in BLOCKS if language != "sh"}


@pytest.fixture
def folder(tmp_path):
    """Return the tutorial's directory, made in a clone as the page says."""
    for name in ("deploy", "pyproject.toml"):
        (tmp_path / name).symlink_to(ROOT / name)
    (tmp_path / "tutorial").mkdir()
    (tmp_path / "tutorial/pytest.ini").touch()
    return tmp_path / "tutorial"


@pytest.fixture
def python(folder):
    """Write the samples to the files that their first lines name, and return a function that runs Python there."""
    for name, text in FILES.items():
        (folder / name).write_text(text)
    return lambda *args: subprocess.run([sys.executable, "-m", *args], cwd=folder, capture_output=True, text=True)


def test_no_sample_is_left_out():
    assert set(FILES) == {"berth_rack.py", "test_rack.py", "berth_headroom.py", "pyproject.toml", "headroom.yaml"}


@pytest.mark.parametrize(("operator", "outcome"), [("==", "1 passed"), ("!=", "1 failed")])
def test_the_sample_test_passes_unless_the_plugin_is_broken(python, folder, operator, outcome):
    (folder / "berth_rack.py").write_text(FILES["berth_rack.py"].replace("==", operator))
    assert outcome in python("pytest", "test_rack.py").stdout


def test_the_packaged_plugin_scores(python, folder):
    entries = tomllib.loads(FILES["pyproject.toml"])["project"]["entry-points"]["berth.plugins"]
    metadata = folder / "berth_headroom-1.0.0.dist-info"
    metadata.mkdir()
    (metadata / "entry_points.txt").write_text(f"[berth.plugins]\nHeadroom = {entries['Headroom']}\n")
    (command,) = [text for language, text in BLOCKS if language == "sh"]
    result = python("scheduler", *shlex.split(command)[1:], "--self-check")
    assert re.search(r"Headroom +192 +174", result.stdout), result.stderr
