"""The devices that each pod got, in every format that names them."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest
import yaml

from scheduler import sdk
from scheduler.cli.main import main
from scheduler.simulate.decisions import AllocatedDevice

if TYPE_CHECKING:
    from pathlib import Path

CLUSTER = """
{apiVersion: v1, kind: Node, metadata: {name: n1}, status: {allocatable: {cpu: "4", pods: "9"}}}
---
{apiVersion: resource.k8s.io/v1, kind: DeviceClass, metadata: {name: gpu}, spec: {extendedResourceName: a.io/gpu}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: n1}
spec:
  driver: gpu.a.io
  nodeName: n1
  pool: {name: rack, generation: 1, resourceSliceCount: 1}
  devices: [{name: gpu-0}, {name: gpu-1}, {name: gpu-2}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: pair}
spec: {devices: {requests: [{name: two, exactly: {deviceClassName: gpu, count: 2}}]}}
"""
CLAIMING = "resourceClaims: [{name: c, resourceClaimName: pair}], containers: [{name: c}]"
PODS = {
    "first": CLAIMING,
    "sharing": CLAIMING,
    "extended": "containers: [{name: c, resources: {limits: {a.io/gpu: 1}}}]",
    "plain": "containers: [{name: c}]",
    "pending": f"nodeSelector: {{zone: none}}, {CLAIMING}",
}
PAIR = [{"claim": "pair", "request": "two", "driver": "gpu.a.io", "pool": "rack", "device": f"gpu-{n}"} for n in (0, 1)]


@pytest.fixture
def path(tmp_path: Path) -> str:
    pods = (
        f"{{apiVersion: v1, kind: Pod, metadata: {{name: {name}}}, spec: {{{spec}}}}}" for name, spec in PODS.items()
    )
    file = tmp_path / "cluster.yaml"
    file.write_text("\n---\n".join([CLUSTER, *pods]))
    return str(file)


@pytest.mark.parametrize("output", ["json", "compact-json", "yaml"])
def test_structured_output_names_the_devices(path: str, output: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["simulate", "-f", path, "-o", output]) == 0
    decisions = yaml.safe_load(capsys.readouterr().out)["decisions"]
    devices = {each["pod"]: each["devices"] for each in decisions if "devices" in each}
    assert [each["device"] for each in devices.pop("default/extended")] == ["gpu-2"]
    assert devices == {"default/first": PAIR, "default/sharing": PAIR}


def test_wide_output_names_the_devices(path: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["simulate", "-f", path, "-o", "wide"]) == 0
    lines = capsys.readouterr().out.split("\ndefault/first: ")[1].splitlines()[1:4]
    assert [line.split() for line in lines] == [[key.upper() for key in PAIR[0]], *(list(d.values()) for d in PAIR)]


def test_the_sdk_names_the_devices(path: str) -> None:
    assert sdk.simulate(path)["default/first"].devices == tuple(AllocatedDevice(**each) for each in PAIR)
