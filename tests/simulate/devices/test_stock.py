"""`--fill` counts devices."""

from __future__ import annotations

from typing import Any

import pytest

from tests.simulate.devices import gpus
from tests.simulate.devices.gpus import BASE, Result, gpu_node, pod, running, write


def fill(objects: list[gpus.Manifest], copied: gpus.Manifest) -> dict[str, Any]:
    found: dict[str, Any] = Result(objects, f"--fill {write('fill.json', copied)}").json
    return found


def test_devices_run_out_first() -> None:
    objects = [gpus.device_class(), gpus.template(count=2), *gpu_node("a", 4), *gpu_node("b", 4), *running("x", "a")]
    filling = fill(objects, pod("p"))
    assert (filling["where"], filling["binds"]) == ({"a": 1, "b": 2}, "devices")
    room = {"resource": "devices", "aCopy": 2, "freeBefore": 7, "freeAfter": 1, "enoughFor": 3, "shortOn": 2}
    assert filling["room"][-1] == room


def test_devices_that_the_selectors_reject_are_not_counted() -> None:
    node, devices = gpu_node("a", 3, attributes={"fast": {"bool": True}})
    devices["spec"]["devices"][0]["attributes"] = {"fast": {"bool": False}}
    template = gpus.template(selectors=gpus.selector(f'device.attributes["{gpus.DRIVER}"].fast'))
    room = fill([gpus.device_class(), template, node, devices], pod("p"))["room"][-1]
    assert (room["freeBefore"], room["freeAfter"], room["enoughFor"]) == (2, 0, 2)


def test_cpu_runs_out_before_plentiful_devices() -> None:
    filling = fill([*BASE, *gpu_node("a", 8, cpu=2)], gpus.workload("w"))
    assert (filling["copies"], filling["binds"], filling["room"][-1]["freeAfter"]) == (2, "cpu", 6)


def test_an_extended_resource_is_counted_as_the_devices_that_back_it() -> None:
    objects = [gpus.device_class(extendedResourceName="example.com/gpu"), *gpu_node("a", 3)]
    filling = fill(objects, gpus.extended_pod("p"))
    assert (filling["copies"], filling["binds"]) == (3, "devices")
    assert [each["resource"] for each in filling["room"]] == ["pods", "devices"]


def test_a_shared_device_is_filled_by_capacity() -> None:
    node = gpu_node("a", allowMultipleAllocations=True, capacity={"memory": {"value": "12Gi"}})
    filling = fill([gpus.device_class(), gpus.template(capacity={"requests": {"memory": "4Gi"}}), *node], pod("p"))
    assert (filling["copies"], filling["binds"], filling["room"][-1]["enoughFor"]) == (3, "devices", 3)


def test_copies_share_a_named_claim() -> None:
    filling = fill([*BASE, *gpu_node("a", cpu=3), gpus.claim("c")], pod("p", named="c"))
    assert (filling["copies"], filling["binds"]) == (3, "cpu")


def test_a_device_quota_limits_the_copies() -> None:
    filling = fill([*BASE, *gpu_node("a", 4), gpus.quota({"gpu.deviceclass.resource.k8s.io/devices": "2"})], pod("p"))
    assert (filling["copies"], filling["rejected"]) == (2, True)


@pytest.mark.parametrize(
    ("source", "text"),
    [({"template": "x"}, "ResourceClaimTemplate x: "), ({"named": "x"}, "ResourceClaim default/x: ")],
)
def test_a_missing_claim_or_template_is_an_error(source: dict[str, str], text: str) -> None:
    result = Result([*BASE, *gpu_node("a")], f"--fill {write('fill.json', pod('p', **source))}")
    assert result.status == 2
    assert text in result.err


def test_binding_conditions_of_the_copies_are_noted() -> None:
    filling = fill([*BASE, *gpu_node("a", 2, bindingConditions=["ok"], bindingFailureConditions=["bad"])], pod("p"))
    assert (filling["copies"], [each["subject"] for each in filling["findings"]]) == (2, ["driver gpu.example.com"])
