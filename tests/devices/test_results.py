"""The allocations that are written."""

import pytest

from scheduler.devices.results import allocation_of, preference
from tests.fakes.devices import (
    DRIVER,
    claim,
    exactly,
    first_available,
    gpu,
    gpus,
    resource_slice,
    searched,
)


def test_a_request_is_rounded_up_by_the_policy():
    policy = {"default": "1Gi", "validRange": {"min": "1Gi", "step": "1Gi"}}
    device = gpu("a", allowMultipleAllocations=True, capacity={"memory": {"value": "8Gi", "requestPolicy": policy}})
    wanted = claim("c", exactly(capacity={"requests": {"memory": "1500Mi"}}))
    found = searched([resource_slice("n", [device])], wanted)
    assert found.run()
    (result,) = allocation_of(wanted, found.picks.by_claim[0], "n").devices.results
    assert (result.consumed_capacity, len(result.share_id)) == ({"memory": "2Gi"}, 36)


def allocation(objects, wanted):
    search = searched(objects, wanted)
    assert search.run()
    return allocation_of(wanted, search.picks.by_claim[0], "n")


@pytest.mark.parametrize(("fields", "pinned"), [({}, False), ({"bindsToNode": True}, True)])
def test_a_device_of_all_nodes_pins_the_claim_only_if_it_binds_to_one(fields, pinned):
    result = allocation([resource_slice("net", gpus(1, **fields), allNodes=True)], claim("c"))
    assert (result.node_selector is not None) == pinned


def test_the_configuration_of_unused_alternatives_is_left_out():
    config = [{"requests": [name], "opaque": {"driver": DRIVER, "parameters": name}} for name in ("r/s0", "r/s1")]
    wanted = claim("c", first_available({"count": 2}, {}), config=config)
    result = allocation([resource_slice("n", gpus(1))], wanted)
    assert [(each.source, each.requests, each.opaque.parameters) for each in result.devices.config] == [
        ("FromClaim", (), "r/s1")
    ]
    assert preference(wanted, ["r/s1"]) == 7
