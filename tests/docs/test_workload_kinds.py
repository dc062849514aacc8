"""The page on workload kinds agrees with the descriptions, the format and the commands' output."""

import re
import shlex

import pytest
from msgspec.structs import fields

from scheduler import sdk
from scheduler.cli.main import main
from scheduler.simulate.kinds import schema
from scheduler.simulate.kinds.catalog import built_in
from scheduler.simulate.kinds.functions import FUNCTIONS
from tests.docs.console import ROOT, section, steps

PAGE = "workload-kinds.md"
EXAMPLE = ROOT / "docs/examples/workload-kinds"


@pytest.mark.parametrize("step", steps(PAGE), ids=lambda step: step.command)
def test_command_prints_what_the_page_shows(step, monkeypatch, capsys):
    monkeypatch.chdir(EXAMPLE)
    assert main(shlex.split(step.command)[1:]) == 0
    output = capsys.readouterr().out
    assert step.matches(output), output


def test_the_page_shows_the_example_description_which_also_works_in_the_sdk():
    assert (EXAMPLE / "renderfarm-kind.yaml").read_text(encoding="utf-8") in section(PAGE, "Add a kind")
    files = [EXAMPLE / name for name in ("nodes.yaml", "renderfarm.yaml", "renderfarm-kind.yaml")]
    assert sorted(sdk.simulate(files)) == ["default/film-new-1", "default/film-new-2"]
    assert not sdk.simulate(files[:2])


@pytest.mark.parametrize("kind", built_in(), ids=lambda kind: kind.kind)
def test_the_table_has_each_kind_with_its_source_and_what_it_leaves_out(kind):
    start = f"| {kind.kind} | `{kind.api_version}` | {kind.checked_against.operator} {kind.checked_against.version} |"
    [row] = [line for line in section(PAGE, "Built-in kinds").splitlines() if line.startswith(start)]
    assert row.endswith(f"| {'; '.join(kind.leaves_out)} |")


def test_the_format_lists_every_field_and_function():
    sections = [each for each in vars(schema).values() if isinstance(each, type(schema.Description))]
    names = {field.encode_name for each in sections for field in fields(each)}
    assert "firstIndex" in names
    assert (names | set(FUNCTIONS)) - set(re.findall(r"`(\w+)", section(PAGE, "The format"))) == set()
