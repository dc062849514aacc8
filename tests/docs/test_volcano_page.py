"""The Volcano page lists every action and plugin, and its samples work."""

import json
import shlex
from pathlib import Path

import pytest
from markdown_it import MarkdownIt

from scheduler.cli.main import main
from scheduler.config.volcano import catalog
from tests.docs.console import steps

ROOT = Path(__file__).resolve().parents[2]
PAGE = (ROOT / "docs/volcano.md").read_text(encoding="utf-8")


def sample(kind):
    return next(token.content for token in MarkdownIt().parse(PAGE) if f"kind: {kind}\n" in token.content)


def test_every_name_is_listed_in_the_right_section():
    supported, unsupported = PAGE.split("### Not supported")
    assert [name for name in (*catalog.ACTIONS, *catalog.PLUGINS) if f"| `{name}` |" not in supported] == []
    names = [*catalog.UNSUPPORTED_ACTIONS, *catalog.UNSUPPORTED_PLUGINS]
    names += [key for _, key in catalog.UNSUPPORTED_OPTIONS]
    assert [name for name in names if f"`{name}`" not in unsupported] == []


def test_node_order_sample_is_valid(tmp_path):
    file = tmp_path / "config.yaml"
    file.write_text(sample("KubeSchedulerConfiguration"))
    assert main(["config", "--config", str(file)]) == 0


@pytest.mark.parametrize(("cpu", "bound"), [(1, 0), (2, 2)])
def test_gang_sample_binds_both_pods_or_none(tmp_path, capsys, cpu, bound):
    status = {"allocatable": {"cpu": cpu, "memory": "1Gi", "pods": 10}}
    node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n"}, "status": status}
    file = tmp_path / "gang.yaml"
    file.write_text(f"{sample('PodGroup')}---\n{json.dumps(node)}")
    main(["simulate", "-f", str(file), f"--volcano-conf={ROOT}/charts/berth/volcano/scheduler.conf", "-o", "json"])
    pods = json.loads(capsys.readouterr().out)["decisions"]
    assert [pod["node"] for pod in pods].count("n") == bound
    assert len(pods) == 2


def test_the_topology_example_prints_what_its_page_shows(monkeypatch, capsys):
    monkeypatch.chdir(ROOT)
    (step,) = steps("volcano-topology.md")
    main(shlex.split(step.command)[1:])
    assert step.matches(capsys.readouterr().out)


def test_a_simulation_reports_a_topology_without_effect(capsys):
    main(["simulate", "-f", str(ROOT / "docs/examples/topology"), "--volcano-conf=default", "-o", "json"])
    findings = json.loads(capsys.readouterr().out)["findings"]
    assert [one["subject"] for one in findings if "has no effect" in one["message"]] == ["PodGroup default/training"]
