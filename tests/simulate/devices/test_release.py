"""Simulations follow `--emulated-version`, and report the device fields that they cannot follow."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest

from scheduler.simulate.inputs.manifests import read_manifests
from tests.simulate.devices.gpus import BASE, DRIVER, Manifest, Result, device_class, gpu_node, pod, template

if TYPE_CHECKING:
    from pathlib import Path

NEWER = "--emulated-version=1.38"


@pytest.fixture(autouse=True)
def _directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def skipping_node() -> list[Manifest]:
    node, item = gpu_node("a")
    item["spec"]["skipNodeOperations"] = ["*"]
    return [node, item]


@pytest.mark.parametrize(("flags", "placed"), [(NEWER, 4), ("", 1)])
def test_four_quarters_share_a_device_on_1_38(flags: str, placed: int) -> None:
    policy = {"default": "1", "validRange": {"min": "250m", "step": "250m"}}
    node = gpu_node("a", allowMultipleAllocations=True, capacity={"u": {"value": "1", "requestPolicy": policy}})
    pods = [pod(f"p{index}") for index in range(5)]
    result = Result([device_class(), template(capacity={"requests": {"u": "250m"}}), *node, *pods], flags)
    assert list(result.nodes.values()).count("a") == placed


def test_a_list_in_a_new_slice_needs_its_gate() -> None:
    pair = template(count=2)
    pair["spec"]["spec"]["devices"]["constraints"] = [{"matchAttribute": f"{DRIVER}/numa"}]
    objects = [device_class(), pair, *gpu_node("a", 2, attributes={"numa": {"ints": [0, 1]}}), pod("p")]
    assert Result(objects, NEWER).nodes == {"p": "a"}
    refused = Result(objects)
    assert refused.status == 2
    assert "ResourceSlice a: spec.devices[0].attributes[numa]: a list needs the feature gate" in refused.err
    assert "a list must not be empty" in Result(gpu_node("a", attributes={"numa": {"ints": []}}), NEWER).err


def test_a_field_whose_gate_is_off_is_a_finding() -> None:
    result = Result([*BASE, *skipping_node(), pod("p")])
    assert result.nodes == {"p": None}
    assert result.findings == [
        "NotSimulated ResourceSlice a: uses skipNodeOperations, which needs the feature gate "
        "DRAOptionalNodeOperations, so its devices are not allocated"
    ]


def test_a_snapshot_keeps_the_fields() -> None:
    mapped = gpu_node("b", nodeAllocatableResources={"cpu": {"mapping": {"deviceMultiplier": "8"}}})
    objects = [device_class(extendedResourceRequest={}), template(), *skipping_node(), *mapped, pod("p")]
    assert Result(objects, "--snapshot s.tar.zst").status == 0
    expected, result = Result(objects), Result([], "-f s.tar.zst")
    assert len(expected.findings) == 3
    assert (result.findings, result.nodes) == (expected.findings, {"p": None})


def test_an_anonymized_class_keeps_no_capacity_name() -> None:
    named = device_class(extendedResourceRequest={"capacity": {"requests": {"secret": "1"}}})
    assert Result([named, *gpu_node("a")], "--snapshot s.tar.zst --anonymize").status == 0
    assert "secret" not in repr(read_manifests(["s.tar.zst"]).objects)


def test_the_explanation_names_the_feature_that_a_node_lacks() -> None:
    result = Result([*BASE, *skipping_node(), pod("p")], NEWER)
    assert not result.findings
    assert "a has no declared feature DRAOptionalNodeOperations" in str(result.decisions["p"])
    assert "gpu-0 is in a slice with skipNodeOperations" in str(result.decisions["p"])


def test_the_explanation_names_an_incomplete_pool() -> None:
    nodes = [*gpu_node("a"), *gpu_node("b")]
    for item in nodes[1::2]:
        item["spec"]["pool"]["resourceSliceCount"] = 2
    result = Result([device_class(), template(allocationMode="All"), *nodes, pod("p")], NEWER)
    assert "1 has a resource pool that is being updated (b)" in str(result.decisions["p"])


def test_classes_and_claims_with_unsupported_fields_are_findings() -> None:
    derived = template(derivedAttributes=[{"name": "a.io/b", "expression": "1"}])
    result = Result([device_class(extendedResourceRequest={}), derived, *gpu_node("a"), pod("p")], NEWER)
    of_class, of_claim = result.findings
    assert of_class.startswith("NotSimulated DeviceClass gpu: uses extendedResourceRequest, which Berth does not")
    assert "uses derivedAttributes, which Berth does not support, so it is not allocated" in of_claim
