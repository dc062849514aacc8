"""The commands of the quickstart, the gang guide and the samples of other pages print what those pages show.

e2e/test_quickstart.py runs the part of the quickstart that needs a cluster.
"""

import shlex

import pytest

from scheduler.cli.main import main
from tests.docs.console import ROOT, Step, steps

QUICKSTART = steps("quickstart.md", "Without a cluster")
GANGS = steps("choosing-a-gang.md", "Try them")
SAMPLES = steps("explain.md") + steps("simulate.md")
CASES = [(".", step) for step in QUICKSTART + SAMPLES] + [("docs/examples/choosing-a-gang", step) for step in GANGS]


@pytest.mark.parametrize(("directory", "step"), CASES, ids=[step.command for _, step in CASES])
def test_command_prints_what_the_page_shows(directory, step, monkeypatch, capsys):
    monkeypatch.chdir(ROOT / directory)
    program, *arguments = shlex.split(step.command)
    assert (program, main(arguments)) == ("berth", 0)
    output = capsys.readouterr().out
    assert step.matches(output), output


def test_gang_guide_runs_every_example():
    files = {file.name for file in (ROOT / "docs/examples/choosing-a-gang").iterdir()}
    assert len(files) > 3
    assert files <= {word for step in GANGS for word in step.command.split()}


def test_readme_starts_with_a_command_of_the_quickstart():
    assert QUICKSTART[-1].command in (ROOT / "README.md").read_text(encoding="utf-8").partition("\n## ")[0]


@pytest.mark.parametrize(
    ("shown", "same", "different"),
    [
        ("web a1", "web a1  \n", "web a2\n"),
        ("web", "web\n", "web\ndb\n"),
        ("web ... fits", "web (a1) fits\n", "web \n fits\n"),
        ("...\nweb\n...\ndb", "web\nother\n\ndb\n", "db\nweb\n"),
        ("1.5", "1.5\n", "125\n"),
    ],
)
def test_comparison_rejects_other_output(shown, same, different):
    assert Step("berth", shown).matches(same)
    assert not Step("berth", shown).matches(different)
