"""Missing claims and uncounted devices never pass silently."""

from __future__ import annotations

import pytest

from tests.simulate.devices import gpus
from tests.simulate.devices.gpus import BASE, Result, claim, gpu_node, pod, quota, running, workload

DEVICES = "gpu.deviceclass.resource.k8s.io/devices"
EXTENDED = gpus.device_class(extendedResourceName="example.com/gpu")


@pytest.mark.parametrize(
    ("source", "finding"),
    [
        ({"template": "x"}, "ResourceClaimTemplate default/x: p cannot be scheduled: the input has no such template"),
        ({"named": "x"}, "ResourceClaim default/x: p cannot be scheduled: it is not in the input"),
    ],
)
def test_a_pod_without_its_claim_fails_the_check(source: dict[str, str], finding: str) -> None:
    result = Result([*BASE, *gpu_node("a"), pod("p", **source)], "--fail-on pending")
    assert (result.status, result.nodes) == (1, {"p": None})
    assert result.findings[0].startswith(f"NotCreated {finding}")


def test_a_missing_template_does_not_matter_once_its_pods_are_gone() -> None:
    assert Result([*gpu_node("a"), workload("w")], "--scale deploy/w=0").findings == []


@pytest.mark.parametrize(
    "objects",
    [
        [*BASE, pod("p", nodeName="a")],
        [*BASE, claim("c"), pod("p", named="c", nodeName="a")],
        [*BASE, running("p", "a")[0]],
        [EXTENDED, gpus.extended_pod("p", nodeName="a")],
    ],
)
def test_a_running_pod_without_an_allocation_is_reported(objects: list[gpus.Manifest]) -> None:
    result = Result([*gpu_node("a"), *objects], "--fail-on not-simulated")
    assert result.status == 1
    assert any("Pod default/p: on a node without an allocated ResourceClaim" in each for each in result.findings)


@pytest.mark.parametrize(
    ("objects", "text"),
    [
        ([EXTENDED, quota({DEVICES: "0"}), gpus.extended_pod("p")], "is not enforced for extended resources"),
        ([EXTENDED, quota({"requests.example.com/gpu": "0"}), claim("c")], "is not enforced for ResourceClaims"),
        ([claim("c", adminAccess=True)], "rejects its claims with adminAccess"),
        ([claim("c") | {"apiVersion": "resource.k8s.io/v1alpha3"}], "use resource.k8s.io/v1"),
        ([gpus.template() | {"apiVersion": "resource.k8s.io/v1alpha2"}], "use resource.k8s.io/v1"),
        ([gpus.manifest("ResourceClaimTemplate", "t", gpus.requests())], "unknown field spec.devices"),
        (gpu_node("b", basic={}), "unknown field spec.devices[0].basic"),
    ],
)
def test_unsimulated_features_are_reported(objects: list[gpus.Manifest], text: str) -> None:
    (finding,) = Result([*gpu_node("a"), *objects]).findings
    assert finding.startswith("NotSimulated")
    assert text in finding
