"""The vGPU page's command prints what the page shows, and its tables are complete."""

import shlex

from scheduler.api import vgpu
from scheduler.cli.main import main
from tests.docs.console import ROOT, steps


def test_the_example_prints_what_the_page_shows(monkeypatch, capsys):
    monkeypatch.chdir(ROOT)
    (step,) = steps("volcano-vgpu.md")
    assert main(shlex.split(step.command)[1:]) == 0
    assert step.matches(capsys.readouterr().out)


def test_the_page_names_every_annotation_that_users_set():
    page = (ROOT / "docs/volcano-vgpu.md").read_text(encoding="utf-8")
    assert [name for name in vgpu.OPTIONS if name not in page] == []
