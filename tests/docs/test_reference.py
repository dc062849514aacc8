"""The generated reference pages are current, complete, and the same in every environment."""

from __future__ import annotations

import argparse
import ast
import os
import re
import subprocess
import sys
from itertools import pairwise

import pytest
from markdown_it import MarkdownIt
from prometheus_client import ProcessCollector

from scheduler.cli.main import build_parser
from scheduler.config import features, flags
from scheduler.metrics import specs
from scheduler.metrics.instruments import Spec
from tests.docs.reference import commands, markdown, metrics
from tests.docs.reference.pages import generate
from tests.docs.reference.sources import ROOT, called_name, constant, modules

DOCS = ROOT / "docs"
#: Modules that compute the names of their metrics. The generator runs or parses each of them.
COMPUTED_METRICS = {"scheduler/metrics/on_demand.py", "scheduler/metrics/pod_groups.py", "scheduler/volcano/metrics.py"}


def assert_current(folder):
    stale = [
        name
        for name, text in generate().items()
        if not (folder / name).exists() or (folder / name).read_text(encoding="utf-8") != text
    ]
    if stale:
        raise AssertionError(f"{', '.join(stale)}: out of date. Run `make reference` and commit the result.")


def cells(page):
    """Return the text of each table cell, as a reader sees it."""
    tokens = MarkdownIt().enable(["table", "strikethrough"]).parse(page)
    return [
        "".join(child.content for child in token.children if child.type in {"text", "code_inline"})
        for before, token in pairwise(tokens)
        if before.type == "td_open"
    ]


def unlisted_metrics(root):
    """Return the metrics in the source that the page lacks, and modules whose metrics the generator cannot know."""
    listed = {metric.name for _, _, section in metrics.sections() for metric in section}
    found = set()
    for path, tree in modules(root, "Spec(", "MetricFamily(", "prometheus_client import"):
        for node in ast.walk(tree):
            if called_name(node) == "Spec" and path not in COMPUTED_METRICS:
                found.add((node.args and constant(node.args[0], tree)) or path)
            elif isinstance(node, ast.ImportFrom) and (node.module or "").startswith("prometheus_client"):
                instruments = r"Counter|Gauge|Histogram|Summary|Info|Enum|\w+MetricFamily"
                found.update(path for one in node.names if re.fullmatch(instruments, one.name))
    assert found
    return found - listed


def write_module(root, source):
    (root / "scheduler").mkdir()
    (root / "scheduler/new.py").write_text(source)


def test_pages_are_current():
    assert_current(DOCS)


@pytest.mark.parametrize(
    ("page", "change"),
    [
        ("commands", lambda patch: patch.setitem(flags._NO_EFFECT, "new-flag", "it is new")),
        ("gates", lambda patch: patch.setattr(features, "SWITCHABLE_GATES", frozenset())),
        ("metrics", lambda patch: patch.setattr(specs, "CACHE_SIZE", Spec("scheduler_cache_size", "BETA", "New."))),
    ],
)
def test_a_change_in_the_code_makes_its_page_stale(monkeypatch, tmp_path, page, change):
    for name, text in generate().items():
        (tmp_path / name).write_text(text, encoding="utf-8")
    change(monkeypatch)
    with pytest.raises(AssertionError, match=rf"^reference-{page}\.md: out of date\. Run `make reference`"):
        assert_current(tmp_path)


def test_the_environment_does_not_change_the_pages(tmp_path):
    env = {
        "PATH": os.environ["PATH"],
        "COLUMNS": "20",
        "FORCE_COLOR": "1",
        "LC_ALL": "C",
        "PYTHONUTF8": "0",
        "PYTHONHASHSEED": "7",
        "HOME": str(tmp_path),
        "KUBECONFIG": str(tmp_path / "kubeconfig"),
        "BERTH_SELF_CHECK": "true",
    }
    subprocess.run([sys.executable, "-m", "tests.docs.reference", tmp_path], cwd=ROOT, env=env, check=True)
    assert_current(tmp_path)


def test_each_command_lists_or_links_to_all_of_its_flags():
    page = commands.render(build_parser())
    own, _, shared = page.partition("\n## Shared flags\n")
    found = list(commands.subcommands(build_parser()))
    assert len(found) > 10
    for command, _ in found:
        (section,) = (part for part in own.split("\n## ") if part.startswith(f"{command.prog}\n"))
        linked = [part for part in shared.split("\n### ")[1:] if markdown.link(part.split("\n")[0]) in section]
        names = re.findall(r"(?:^|, )(-[\w-]+)", "\n".join(cells("\n\n".join([section, *linked]))[::2]), re.MULTILINE)
        shown = [action for action in command._actions if action.help != argparse.SUPPRESS and action.dest != "help"]
        assert sorted(names) == sorted(name for action in shown for name in action.option_strings)
    assert page.count("| `--scheduler-port PORT` |") == 1


def test_nested_commands_are_listed_and_hidden_flags_are_not():
    parser = argparse.ArgumentParser(prog="tool")
    outer = parser.add_subparsers().add_parser("outer", help="outer")
    inner = outer.add_subparsers().add_parser("inner", help="inner")
    inner.add_argument("--share", default=5, help="%(default)s%% by default")
    inner.add_argument("--hidden", help=argparse.SUPPRESS)
    page = commands.render(parser)
    assert cells(page.partition("## tool outer inner\n")[2]) == ["--share SHARE", "5% by default"]
    inner.add_argument("--bare")
    with pytest.raises(ValueError, match="bare has no help text"):
        commands.render(parser)


@pytest.mark.parametrize(
    "plain",
    [
        "a|b, --output json|yaml",
        "*stars*, _underscores_, __both__ and berth_observed_*",
        "<b>tags</b> &amp; <https://example.com>",
        "[text](target) ![image](file) profiles[0]",
        "~~struck~~ ~/.kube/config, $A and $b$",
        "back\\slash, \\* and one ` alone",
    ],
)
def test_help_text_is_rendered_literally(plain):
    assert cells(markdown.table(["a", "b"], [[markdown.text(plain), "next"]])) == [plain, "next"]
    assert cells(f"| a | b |\n|---|---|\n| {plain} | next |") != [plain, "next"]


def test_each_scheduler_gate_is_listed_once_under_the_right_heading():
    accepted = {"Settable": None, "Gates supported": "unsupported", "Locked": "locked"}
    listed = []
    for section in generate()["reference-gates.md"].split("\n## ")[1:]:
        rows = cells(section)
        for name, default in zip(rows[::5], rows[1::5], strict=True):
            (expected,) = (outcome for title, outcome in accepted.items() if section.startswith(title))
            assert features.FeatureGates().enabled(name) == (default == "true")
            assert outcome_of_changing(name) == expected, name
            listed.append(name)
    assert sorted(listed) == sorted(features.SCHEDULER_GATES)


def outcome_of_changing(name):
    """Flip a gate, together with the gates that must follow it, and return why Berth refuses, or None."""
    known = features.known_gates() if name in features.known_gates() else features.all_gates()
    values = {name: not known[name].default}
    for _ in known:
        needed = [other for one in values for other in known[one].requires]
        dependent = [gate.name for gate in known.values() if gate.default and values.keys() & set(gate.requires)]
        if not (more := set(needed if values[name] else dependent) - values.keys()):
            break
        values |= dict.fromkeys(more, values[name])
    try:
        unsupported = features.FeatureGates(values).unsupported()
    except features.FeatureGateError as error:
        return "locked" if f"gate {name} to" in str(error) else str(error)
    return "unsupported" if any(one.startswith(f"{name}=") for one in unsupported) else None


def test_every_metric_in_the_source_is_listed_once():
    assert unlisted_metrics(ROOT) == set(), "add these to tests/docs/reference/metrics.py"
    names = [metric.name for _, _, section in metrics.sections() for metric in section]
    assert len(names) == len(set(names))
    assert {"berth_feed_errors_total", "berth_load_unmeasured_nodes", "volcano_queue_share"} <= set(names)


@pytest.mark.parametrize(
    ("source", "reported"),
    [
        ('NEW = Spec("berth_new", "ALPHA", "New.")', "berth_new"),
        ('NEW = Spec(f"berth_{name}", "ALPHA", "New.")', "scheduler/new.py"),
        ("from prometheus_client import Counter", "scheduler/new.py"),
    ],
)
def test_a_metric_that_the_generator_misses_is_reported(tmp_path, source, reported):
    write_module(tmp_path, source)
    assert unlisted_metrics(tmp_path) == {reported}


def test_a_plugin_metric_with_a_computed_name_is_an_error(tmp_path):
    write_module(tmp_path, 'from scheduler.sdk import gauge\ngauge(metrics, f"berth_{name}", "New.")')
    with pytest.raises(ValueError, match=r"scheduler/new\.py:2: pass the metric's name"):
        list(metrics.on_demand(tmp_path))


def test_process_metrics_are_those_of_the_library():
    real = {(family.samples[0].name, family.type) for family in ProcessCollector(registry=None).collect()}
    assert real == ({(one.name, one.kind) for one in metrics.PROCESS} if sys.platform == "linux" else set())
