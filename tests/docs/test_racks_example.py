"""The example plugin with its own CRD, from manifests and from a snapshot."""

import json

import pytest

from scheduler.cli.main import main
from tests.fakes.racks import CONFIG, EXAMPLE, install


@pytest.mark.parametrize("source", [str(EXAMPLE / "cluster.yaml"), "saved.tar.zst"], ids=["manifests", "snapshot"])
def test_example_filters_and_suggests(source, tmp_path, monkeypatch, capsys):
    install(tmp_path, monkeypatch)
    assert main(["simulate", "-f", str(EXAMPLE / "cluster.yaml"), CONFIG, "--snapshot=saved.tar.zst"]) == 0
    assert main(["simulate", "-f", source, CONFIG, "--self-check", "-o", "json"]) == 0
    output = capsys.readouterr().out
    nodes = {each["pod"]: each["node"] for each in json.loads(output)["decisions"]}
    assert nodes == {"shop/web": "node-1", "batch/job": None}
    assert "adding batch to rack east opens node-1" in output
