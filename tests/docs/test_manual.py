"""The manual's configuration samples are valid, and its lists are complete."""

from __future__ import annotations

import re
from pathlib import Path

from markdown_it import MarkdownIt

from scheduler.cli.main import main

ROOT = Path(__file__).resolve().parents[2]
SAMPLES = [
    token.content
    for token in MarkdownIt().parse((ROOT / "docs/configuration.md").read_text(encoding="utf-8"))
    if "kind: KubeSchedulerConfiguration" in token.content
]


def test_configuration_samples_are_valid(tmp_path: Path) -> None:
    assert SAMPLES
    file = tmp_path / "config.yaml"
    for sample in SAMPLES:
        file.write_text(sample)
        assert main(["config", "--config", str(file)]) == 0
        file.write_text(sample.replace("schedulerName", "misspelled"))
        assert main(["config", "--config", str(file)]) == 2


def test_operations_page_lists_every_alert() -> None:
    files = ROOT.glob("charts/berth/templates/*.yaml")
    names = {name for file in files for name in re.findall(r"- alert: (\w+)", file.read_text(encoding="utf-8"))}
    assert names
    assert names - set(re.findall(r"\w+", (ROOT / "docs/operations.md").read_text(encoding="utf-8"))) == set()


def test_architecture_page_lists_every_package() -> None:
    text = (ROOT / "docs/architecture.md").read_text(encoding="utf-8")
    packages = {file.parent.name for file in ROOT.glob("scheduler/*/__init__.py")}
    assert "cycle" in packages
    assert {name for name in packages if f"`{name}/`" not in text} == set()
