"""The manual's configuration samples are valid, and its lists are complete."""

from __future__ import annotations

import re
from pathlib import Path
from typing import TYPE_CHECKING

import yaml
from markdown_it import MarkdownIt

from scheduler.api.resources import RESOURCES
from scheduler.cli.main import main
from scheduler.config.plugins import EXTENSION_POINTS
from tests.docs.console import section

if TYPE_CHECKING:
    from collections.abc import Iterable

    import pytest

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


def found_in(sources: str, pattern: str) -> set[str]:
    """Return the matches of `pattern` in the files that the glob `sources` names. There must be some."""
    names = {name for file in ROOT.glob(sources) for name in re.findall(pattern, file.read_text(encoding="utf-8"))}
    assert names
    return names


def unlisted(names: Iterable[str], page: str, heading: str) -> set[str]:
    return set(names) - set(re.findall(r"\w+", section(page, heading)))


def test_operations_page_lists_every_alert() -> None:
    assert unlisted(found_in("charts/berth/templates/*.yaml", r"- alert: (\w+)"), "operations.md", "Alerts") == set()


def test_configuration_page_lists_every_extension_point() -> None:
    assert unlisted(EXTENSION_POINTS, "configuration.md", "Plugins: which run, and in which order") == set()


def test_shadow_page_lists_the_kinds_that_the_default_profile_watches(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["config", "rbac"]) == 0
    rules = yaml.safe_load(capsys.readouterr().out)["rbac"]["extraRules"]
    watched = {resource for rule in rules if "watch" in rule["verbs"] for resource in rule["resources"]}
    assert "resourceslices" in watched
    assert unlisted(watched, "shadow.md", "RBAC permissions") == set()


def test_simulation_page_lists_the_kinds_that_it_reads() -> None:
    assert unlisted((resource.kind for resource in RESOURCES), "simulate.md", "Input") == {"Lease"}


def test_metrics_that_the_pages_name_are_in_the_reference() -> None:
    pattern = r"`((?:berth|scheduler|volcano)_\w+_(?:total|seconds|pods|nodes|info))\b"
    absent = {"scheduler_preemption_goroutines_duration_seconds", "scheduler_preemption_execution_duration_seconds"}
    assert found_in("docs/*.md", pattern) - found_in("docs/reference-metrics.md", pattern) == absent


def test_checker_reports_a_name_that_is_only_in_another_section() -> None:
    assert unlisted(["BerthDown", "SIGTERM"], "operations.md", "Alerts") == {"SIGTERM"}


def test_architecture_page_lists_every_package() -> None:
    text = (ROOT / "docs/architecture.md").read_text(encoding="utf-8")
    packages = {file.parent.name for file in ROOT.glob("scheduler/*/__init__.py")}
    assert "cycle" in packages
    assert {name for name in packages if f"`{name}/`" not in text} == set()
