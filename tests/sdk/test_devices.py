"""The sample plugin for free devices in docs/plugins.md works."""

import re
import runpy

import pytest

from e2e import devices
from scheduler.sdk import simulate
from tests.builders import node, pod
from tests.docs.console import section

DRIVER = "gpu.example.com"


@pytest.mark.parametrize(("taken", "best"), [("30Gi", "large"), ("50Gi", "small")])
def test_the_example_sees_what_claims_have_left(tmp_path, taken, best):
    code = re.findall(r"```python\n(.*?)```", section("plugins.md", "Free devices"), re.DOTALL)[0]
    (file := tmp_path / "berth_roomy.py").write_text(code)
    objects = [{"apiVersion": "v1", "kind": "Node", **node(name).document} for name in ("small", "large", "none")]
    for name, size in (("small", "40Gi"), ("large", "80Gi")):
        shared = {"allowMultipleAllocations": True, "capacity": {"memory": {"value": size}}}
        objects.append(devices.pool(DRIVER, name, 1, node=name, **shared))
    request = devices.request(DRIVER, capacity={"requests": {"memory": taken}})
    objects += [devices.device_class(DRIVER), devices.claim("share", "default", request)]
    first = pod("first").set("spec.resourceClaims", devices.using("share")["resourceClaims"])
    objects += [{"apiVersion": "v1", "kind": "Pod", **one.document} for one in (first, pod("second"))]
    result = simulate(objects, plugins={"MostDeviceMemory": runpy.run_path(str(file))["MostDeviceMemory"]})
    assert (result["default/first"].node, result["default/second"].node) == ("large", best)
