"""The checks of single devices, and invalid requests."""

import pytest

from scheduler.devices.requests import AllocationError
from tests.fakes.devices import (
    chosen,
    claim,
    exactly,
    gpu,
    gpus,
    resource_slice,
    taint_rule,
)


def test_taints_of_devices_and_rules():
    tainted = gpu("a", taints=[{"key": "down", "effect": "NoExecute"}])
    objects = [resource_slice("n", [tainted, gpu("b"), gpu("c")]), taint_rule("rule", device="b")]
    assert chosen(objects, claim("c")) == ["c"]
    assert chosen(objects, claim("c", exactly(tolerations=[{"key": "down", "effect": "NoSchedule"}]))) == ["b"]


@pytest.mark.parametrize(
    ("request_", "message"),
    [
        (exactly(count=33), "exceeds the claim limit of 32"),
        (exactly(selectors=[{"cel": {"expression": "device."}}]), "claim default/c: selector #0: CEL compile error"),
        (exactly(derivedAttributes=[{"name": "a/b"}]), "DRADerivedAttributes is disabled"),
        (exactly(allocationMode="Some"), "unsupported count mode Some"),
    ],
)
def test_errors(request_, message):
    with pytest.raises(AllocationError, match=message):
        chosen([resource_slice("n", gpus(1))], claim("c", request_))
