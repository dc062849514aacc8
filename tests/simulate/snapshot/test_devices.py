"""Snapshots keep devices, or say that they do not."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from scheduler.simulate.inputs.manifests import read_manifests
from scheduler.simulate.snapshot.archive import MOST_BYTES
from scheduler.simulate.snapshot.packing import pack
from tests.simulate.devices import gpus
from tests.simulate.devices.gpus import BASE, DRIVER, Result, gpu_node, pod, running, workload

RULE = {"deviceSelector": {"pool": "b", "device": "gpu-1"}, "taint": {"key": "broken", "effect": "NoSchedule"}}
CLUSTER = [
    gpus.device_class(config=[{"opaque": {"driver": DRIVER, "parameters": {"token": "hunter2"}}}]),
    gpus.template(selectors=gpus.selector(f'!device.attributes["{DRIVER}"].slow')),
    gpus.manifest("DeviceTaintRule", "r", RULE),
    *gpu_node("a", 2, attributes={"slow": {"bool": False}}),
    *gpu_node("b", 2, attributes={"slow": {"bool": False}}),
    *gpu_node("c", 2, attributes={"slow": {"bool": True}}),
    *running("old", "a"),
    workload("w", replicas=3),
]


@pytest.fixture(autouse=True)
def _directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize(("flags", "placed"), [("", 2), ("--drain a", 1), ("--add-nodes 1=b", 3)])
def test_a_snapshot_gives_the_same_decisions_without_driver_parameters(flags: str, placed: int) -> None:
    assert Result(CLUSTER, "--snapshot s.tar.zst").status == 0
    expected = Result(CLUSTER, flags)
    assert sum(map(bool, expected.nodes.values())) == placed
    assert Result([], f"-f s.tar.zst {flags}").json == expected.json
    assert "hunter2" not in repr(read_manifests(["s.tar.zst"]).objects)


def test_anonymizing_omits_devices_and_says_so_twice() -> None:
    assert "warning: s.tar.zst has no devices" in Result(CLUSTER, "--snapshot s.tar.zst --anonymize").err
    assert DRIVER not in repr(read_manifests(["s.tar.zst"]).objects)
    result = Result([], "-f s.tar.zst --fail-on pending")
    assert (result.status, set(result.nodes.values())) == (1, {None})
    assert "s.tar.zst was taken without devices" in result.findings[0]


def test_anonymizing_a_cluster_without_devices_does_not_warn() -> None:
    assert "devices" not in Result(gpu_node("a")[:1], "--snapshot s.tar.zst --anonymize").err


def test_the_empty_claims_of_an_old_snapshot_are_not_allocated() -> None:
    files = {"snapshot.json": {}, "resourceclaims.json": {"items": [{"metadata": {"name": "c"}}]}}
    with Path("old.tar.zst").open("wb") as out:
        pack(out, {name: json.dumps(value).encode() for name, value in files.items()}, MOST_BYTES)
    result = Result([*BASE, *gpu_node("a"), pod("p", named="c")], "-f old.tar.zst")
    assert result.nodes == {"p": None}
    assert "it has no ResourceSlices, claims, templates or class selectors" in result.findings[1]
