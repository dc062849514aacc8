"""Snapshots as input: plugin annotations, warnings, and the files of release 0.1."""

from __future__ import annotations

import json
import sys
from collections import Counter
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from scheduler.api.resources import resource_of
from scheduler.cli.main import main
from scheduler.simulate.inputs.manifests import read_manifests
from tests.builders import node, pod
from tests.simulate.snapshot.test_same_what_ifs import as_manifest, simulate, workload

if TYPE_CHECKING:
    from collections.abc import Iterator

RELEASED = Path(__file__).parents[2] / "compat" / "release_0_1"
PLUGIN = """
from scheduler.sdk import NodeFilterPlugin, unresolvable

class Rack(NodeFilterPlugin):
    name = "Rack"

    def filter_node(self, cycle, node):
        if cycle.shape.pod.metadata.annotations.get("rack") != node.labels["rack"]:
            return unresolvable("wrong rack")

def make(args, handle):
    return Rack()
"""


@pytest.fixture(autouse=True)
def files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    web = workload("Deployment", "web", 2, [])
    web["spec"]["template"]["metadata"]["annotations"] = {"rack": "r2", "example.com/password": "hunter2"}
    web["metadata"]["annotations"] = {"kubectl.kubernetes.io/last-applied-configuration": json.dumps(web)}
    nodes = [as_manifest(node(f"n{number}").label(rack=f"r{number}").capacity(cpu="1", pods="9")) for number in (1, 2)]
    Path("in.json").write_text(json.dumps([*nodes, web]))
    Path("pod.json").write_text(json.dumps(as_manifest(pod("p"))))


@pytest.fixture
def plugin(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[str]:
    """Install a plugin that reads a pod annotation, and yield the flag that enables it."""
    (tmp_path / "rack_plugin.py").write_text(PLUGIN)
    info = tmp_path / "rack_plugin-1.dist-info"
    info.mkdir()
    (info / "METADATA").write_text("Name: rack-plugin\nVersion: 1\n")
    (info / "entry_points.txt").write_text("[berth.plugins]\nRack = rack_plugin:make\n")
    monkeypatch.syspath_prepend(tmp_path)
    yield "--set=profiles[0].plugins.filter.enabled=[{name: Rack}]"
    sys.modules.pop("rack_plugin", None)


def test_an_installed_plugin_decides_the_same_without_secrets(plugin: str) -> None:
    simulate("-f", "in.json", "--snapshot", "s.tar.zst")
    expected = simulate("-f", "in.json", plugin, "-o", "json")["decisions"]
    assert [each["node"] for each in expected] == ["n2", "n2"]
    assert simulate("-f", "s.tar.zst", plugin, "-o", "json")["decisions"] == expected
    assert "hunter2" not in repr(read_manifests(["s.tar.zst"]).workloads)


def test_omitted_annotations_are_reported_to_plugin_users(plugin: str) -> None:
    simulate("-f", "in.json", "--snapshot", "s.tar.zst", "--keep-annotation", "other/*")
    answer = simulate("-f", "s.tar.zst", plugin, "-o", "json")
    assert [each["node"] for each in answer["decisions"]] != ["n2", "n2"]
    assert "annotations" in answer["findings"][0]["message"]


def test_findings_on_the_source_are_shown_again() -> None:
    Path("sub").mkdir()
    Path("pod.json").rename("sub/pod.json")
    expected = simulate("-f", ".", "-o", "json")["findings"]
    simulate("-f", ".", "--snapshot", "s.tar.zst")
    assert simulate("-f", "s.tar.zst", "-o", "json")["findings"] == expected != []


@pytest.mark.parametrize("more", [[], ["-f", "pod.json"], ["--fill", "pod.json"]])
def test_plain_input_over_an_anonymized_snapshot_warns(more: list[str], capsys: pytest.CaptureFixture[str]) -> None:
    simulate("-f", "in.json", "--snapshot", "s.tar.zst", "--anonymize")
    assert main(["simulate", "-f", "s.tar.zst", *more]) == 0
    assert ("is anonymized" in "".join(capsys.readouterr())) == bool(more)


@pytest.mark.parametrize("name", ["snapshot.tar.zst", "anonymized.tar.zst"])
def test_released_snapshots_open_whole(name: str) -> None:
    found = read_manifests([str(RELEASED / name)])
    (about,) = found.snapshots.values()
    assert Counter(resource_of(type(item)).plural for item in found.objects) == about.counts != {}
    assert "has no workloads" in found.notes[0]
