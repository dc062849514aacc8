"""Tests for reading the single stream of `kubectl cluster-info dump`."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any

import pytest
import yaml

from scheduler.simulate.inputs.manifests import ManifestError, read_manifests
from tests.simulate.inputs.dumps import NODES, PODS, listed, logs, pod

if TYPE_CHECKING:
    from pathlib import Path

START = f"{json.dumps(listed('Node', NODES))}\n{json.dumps(listed('Pod', PODS))}\n"


def names(directory: Path, content: bytes) -> list[str]:
    (directory / "dump.txt").write_bytes(content)
    objects: list[Any] = read_manifests([str(directory / "dump.txt")]).objects
    return [item.metadata.name for item in objects]


@pytest.mark.parametrize(("encoding", "newline"), [("utf-8", "\n"), ("utf-16", "\r\n")])
@pytest.mark.parametrize("output", ["json", "yaml"])
def test_logs_are_not_read_as_objects(tmp_path: Path, output: str, encoding: str, newline: str) -> None:
    def printed(kind: str, items: list[Any]) -> str:
        value = listed(kind, items)
        return f"{json.dumps(value, indent=4)}\n" if output == "json" else f"---\n{yaml.dump(value)}"

    text = printed("Node", NODES) + printed("Pod", PODS[:1]) + logs("default/running", printed("Pod", [pod("logged")]))
    text += logs("default/other", "no final newline") + printed("Pod", PODS[1:]) + logs("default/waiting", "")
    assert names(tmp_path, text.replace("\n", newline).encode(encoding)) == ["n1", "n2", "running", "waiting"]


def test_logs_may_be_binary(tmp_path: Path) -> None:
    assert len(names(tmp_path, (START + logs("default/running", "\xff\x00")).encode("latin-1"))) == 4


def test_kube_system_may_be_dumped_twice(tmp_path: Path) -> None:
    assert len(names(tmp_path, (START + logs("kube-system/dns", "")).encode() * 2)) == 4


def test_a_dump_that_ends_in_a_log_is_an_error(tmp_path: Path) -> None:
    with pytest.raises(ManifestError, match="truncated: it ends in the logs of container c of pod default/running"):
        names(tmp_path, (START + logs("default/running", "text\n"))[:-20].encode())


def test_a_log_that_has_its_own_end_marker_is_an_error(tmp_path: Path) -> None:
    text = f"==== END logs for container c of pod default/running ====\n{json.dumps(pod('logged'))}\n"
    with pytest.raises(ManifestError, match="end twice"):
        names(tmp_path, (START + logs("default/running", text)).encode())
