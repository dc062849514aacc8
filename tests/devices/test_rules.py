"""The allocations that differ between Kubernetes 1.37 and 1.38, or with a feature gate."""

import pytest

from scheduler.api.devices import CapacityRequestPolicy, CapacityRequestPolicyRange, DeviceCapacity
from scheduler.devices import capacity
from scheduler.devices.conflicts import find_conflict
from scheduler.devices.copies import NodeSlices
from scheduler.devices.free import free_devices
from scheduler.devices.requests import AllocationError
from scheduler.devices.results import allocation_of
from scheduler.devices.rules import BASE_RULES
from scheduler.devices.state import devices_of, set_rules
from tests.fakes.devices import (
    DRIVER,
    allocated,
    capable,
    chosen,
    claim,
    cluster_with,
    exactly,
    gpu,
    gpus,
    resource_slice,
    rules_at,
    searched,
    selectors,
)

NEWER = rules_at(38)
FULL_NAME = f"{DRIVER}/memory"


def test_the_base_rules_are_those_of_1_37():
    assert rules_at(37) == BASE_RULES


def results(objects, one, **options):
    search = searched(objects, one, **options)
    assert search.run()
    return allocation_of(one, search.picks.by_claim[0], "n").devices.results


def with_values(*values):
    return [
        resource_slice(
            "n", [{"name": name, "attributes": {"x": one}} for name, one in zip("abcd", values, strict=False)]
        )
    ]


def constrained(kind, count=2):
    return claim("c", exactly(count=count), constraints=[{f"{kind}Attribute": f"{DRIVER}/x"}])


@pytest.mark.parametrize("explain", [False, True])
@pytest.mark.parametrize("rules", [NEWER, rules_at(37, DRAListTypeAttributes=True)])
@pytest.mark.parametrize(
    ("kind", "count", "values", "expected"),
    [
        ("match", 2, [{"ints": [0, 1]}, {"ints": [1, 2]}], "ab"),
        ("match", 2, [{"ints": [0, 1]}, {"ints": [2, 3]}, {"int": 3}], "bc"),
        ("match", 3, [{"ints": [0, 1]}, {"ints": [1, 2]}, {"ints": [2, 0]}], None),
        ("match", 3, [{"ints": [0, 1]}, {"ints": [1, 2]}, {"ints": [2, 0]}, {"int": 2}], "bcd"),
        ("match", 2, [{"ints": [1]}, {"bools": [True]}, {"strings": ["1"]}], None),
        ("match", 2, [{"versions": ["1.0.0"]}, {"string": "1.0.0"}, {"version": "1.0.0"}], "ac"),
        ("distinct", 2, [{"strings": ["p", "q"]}, {"string": "q"}, {"strings": ["r"]}], "ac"),
        ("distinct", 3, [{"ints": [0, 1]}, {"ints": [2]}, {"ints": [3, 0]}], None),
        ("distinct", 2, [{"ints": [1]}, {"bools": [True]}], "ab"),
    ],
)
def test_lists_match_with_a_common_value_and_differ_without_one(kind, count, values, expected, rules, explain):
    found = chosen(with_values(*values), constrained(kind, count), rules=rules, explain=explain)
    assert found == (expected and list(expected))


def test_a_constraint_ignores_build_metadata_from_1_38():
    objects = with_values({"version": "1.0.0+a"}, {"version": "1.0.0+b"})
    assert chosen(objects, constrained("match"), rules=NEWER) == ["a", "b"]
    assert chosen(objects, constrained("distinct"), rules=NEWER) is None
    assert chosen(objects, constrained("match")) is None


@pytest.mark.parametrize("explain", [False, True])
@pytest.mark.parametrize(
    ("value", "rules"),
    [({}, NEWER), ({"version": f"1.0.{2**64}"}, NEWER), ({"ints": [1]}, rules_at(38, DRAListTypeAttributes=False))],
)
def test_an_unreadable_value_is_an_error_from_1_38_once_it_is_reached(value, rules, explain):
    objects = with_values({"int": 1}, value)
    assert chosen(objects, constrained("match", 1), rules=rules, explain=explain) == ["a"]
    with pytest.raises(AllocationError, match=f"request r: device {DRIVER}/n/b: unsupported attribute value"):
        chosen(objects, constrained("match"), rules=rules, explain=explain)


def ranged(**limits):
    return DeviceCapacity(
        value="8", request_policy=CapacityRequestPolicy(valid_range=CapacityRequestPolicyRange(**limits))
    )


@pytest.mark.parametrize(
    ("requested", "limits", "fractional", "whole"),
    [
        ("250m", {"min": "250m", "step": "250m"}, "250m", "1"),
        ("300m", {"min": "100m", "step": "250m"}, "350m", "1"),
        ("1900m", {"min": "0", "step": "500m"}, "2", "2"),
        ("1500m", {"min": "1", "step": "1"}, "2", "2"),
        ("1500Mi", {"min": "1Gi", "step": "1Gi"}, "2Gi", "2Gi"),
        ("300m", {"min": "100u", "step": "250m"}, "1", "1"),
        ("300m", {"min": "0", "max": "1Ei", "step": "250m"}, "1", "1"),
    ],
)
def test_a_range_counts_in_thousandths_with_its_gate(requested, limits, fractional, whole):
    device = ranged(**limits)
    for rules in (NEWER, rules_at(37, DRAFractionalCapacityRange=True)):
        assert capacity.consumed(requested, device, rules) == fractional
        assert not capacity.violates(fractional, device.request_policy, rules)
    for rules in (BASE_RULES, rules_at(38, DRAFractionalCapacityRange=False)):
        assert capacity.consumed(requested, device, rules) == whole


@pytest.mark.parametrize(
    ("requested", "message"),
    [("1500u", "not a representable milli"), ("9223372036854775807m", "passes the milli-value"), ("-1", "negative")],
)
def test_a_request_that_a_fractional_range_cannot_round_is_an_error(requested, message):
    with pytest.raises(capacity.CapacityError, match=message):
        capacity.consumed(requested, ranged(min="0", step="250m"), NEWER)


def test_an_amount_between_fractional_steps_violates_the_policy():
    assert capacity.violates("300m", ranged(min="0", step="250m").request_policy, NEWER)


def shared(**amounts):
    amounts = {name: {"value": value} for name, value in amounts.items()}
    return resource_slice("n", gpus(1, allowMultipleAllocations=True, capacity=amounts))


def asking(requests, name="c", **fields):
    return claim(name, exactly(capacity={"requests": requests}, **fields))


def share(amounts, name="old"):
    return claim(name, status=allocated("n", "gpu-0", shareID=name, consumedCapacity=amounts))


@pytest.mark.parametrize(("published", "requested"), [("memory", FULL_NAME), (FULL_NAME, "memory")])
def test_a_capacity_has_both_names_from_1_38_and_is_recorded_as_published(published, requested):
    objects, wanted = [shared(**{published: "8Gi"})], asking({requested: "1Gi"})
    assert results(objects, wanted, rules=NEWER)[0].consumed_capacity == {published: "1Gi"}
    assert chosen(objects, wanted) is None
    assert chosen(objects, asking({"other.example.com/memory": "1Gi"}), rules=NEWER) is None


@pytest.mark.parametrize("explain", [False, True])
@pytest.mark.parametrize(("published", "recorded"), [("memory", FULL_NAME), (FULL_NAME, "memory")])
def test_a_share_counts_under_either_name(published, recorded, explain):
    objects = [shared(**{published: "8"}), share({recorded: "6"})]
    assert chosen(objects, asking({published: "2"}), rules=NEWER, explain=explain) == ["gpu-0"]
    assert chosen(objects, asking({published: "3"}), rules=NEWER, explain=explain) is None
    cluster = cluster_with(*objects, rules=NEWER)
    assert free_devices(cluster).on_node("n")[0].free == {published: 2000}
    assert find_conflict(devices_of(cluster), ("default", "new"), share({published: "3"}, "new").status.allocation)


def test_the_name_with_the_domain_wins_over_the_one_without():
    objects = [shared(**{FULL_NAME: "8", "memory": "1"}), share({FULL_NAME: "2", "memory": "7"})]
    large = selectors(f'device.capacity["{DRIVER}"].memory == quantity("8")')
    assert results(objects, asking({"memory": "6"}, selectors=large), rules=NEWER)[0].consumed_capacity == {
        FULL_NAME: "6"
    }


def test_a_request_with_both_names_is_an_error():
    with pytest.raises(AllocationError, match=f'capacity "memory" requested both as "memory" and as "{FULL_NAME}"'):
        chosen([shared(memory="8")], asking({"memory": "1", FULL_NAME: "1"}), rules=NEWER)


def test_a_negative_share_takes_its_whole_device_from_1_38():
    assert chosen([shared(memory="8"), share({"memory": "-1"})], asking({"memory": "1"}), rules=NEWER) is None


def partitions(available="1", each="1"):
    uses = [{"counterSet": "card", "counters": {"cores": {"value": each}}}]
    counters = [{"name": "card", "counters": {"cores": {"value": available}}}]
    return [
        resource_slice("n", name="counters", count=2, sharedCounters=counters),
        resource_slice("n", gpus(2, consumesCounters=uses), count=2),
    ]


@pytest.mark.parametrize("objects", [partitions(each="-1"), partitions(available="-1")])
def test_a_negative_counter_makes_its_pool_invalid_from_1_38(objects):
    assert searched(objects, claim("c"), rules=NEWER).met_invalid_pool
    assert not searched(objects, claim("c")).met_invalid_pool


@pytest.mark.parametrize("explain", [False, True])
class TestAdminAccessFrom138:
    def test_it_needs_no_counters(self, explain):
        objects, admin = (
            [*partitions(), claim("old", status=allocated("n", "gpu-0"))],
            exactly(count=2, adminAccess=True),
        )
        assert chosen(objects, claim("c", admin), rules=NEWER, explain=explain) == ["gpu-0", "gpu-1"]
        assert chosen(objects, claim("c", admin), explain=explain) is None

    def test_it_needs_no_free_capacity_and_gets_no_share(self, explain):
        objects = [shared(memory="8"), share({"memory": "8"})]
        (result,) = results(objects, asking({"memory": "8"}, adminAccess=True), rules=NEWER, explain=explain)
        assert (result.share_id, result.consumed_capacity) == (None, {})
        assert chosen(objects, asking({"memory": "9"}, adminAccess=True), rules=NEWER, explain=explain) is None
        assert chosen(objects, asking({"memory": "8"}, adminAccess=True), explain=explain) is None

    def test_it_leaves_the_device_to_other_claims_but_not_to_its_own(self, explain):
        objects, admin = [resource_slice("n", gpus(1))], exactly("admin", adminAccess=True)
        assert chosen(objects, claim("a", admin), claim("b"), rules=NEWER, explain=explain) == ["gpu-0", "gpu-0"]
        assert chosen(objects, claim("a", admin, exactly()), rules=NEWER, explain=explain) is None
        assert chosen(objects, claim("a", admin), claim("b"), explain=explain) is None


SKIPPING = resource_slice("n", gpus(1), skipNodeOperations=["*"])


@pytest.mark.parametrize("explain", [False, True])
@pytest.mark.parametrize("mode", ["ExactCount", "All"])
@pytest.mark.parametrize(
    ("rules", "declaring", "fits"),
    [
        (NEWER, "n", True),
        (NEWER, "", False),
        (BASE_RULES, "n", False),
        (rules_at(37, DRAOptionalNodeOperations=True), "n", True),
        (rules_at(38, DRAOptionalNodeOperations=False), "n", False),
    ],
)
def test_skipping_node_operations_needs_the_gate_and_the_nodes_feature(rules, declaring, fits, mode, explain):
    objects = [SKIPPING, *([resource_slice("other", [gpu("plain")], nodeName="n")] if mode == "All" else [])]
    found = chosen(objects, claim("c", exactly(allocationMode=mode)), rules=rules, declaring=declaring, explain=explain)
    assert (found is not None) == fits


def test_the_skipped_operations_reach_the_allocation_and_a_copy_of_the_node():
    assert results([SKIPPING], claim("c"), rules=NEWER, declaring="n")[0].skip_node_operations == ("*",)
    assert NodeSlices([SKIPPING], "n").copy_to("new")[0].spec.skip_node_operations == ("*",)


def test_free_devices_follow_a_nodes_features_and_rules_that_are_chosen_later():
    cluster = cluster_with(SKIPPING, resource_slice("m", gpus(1), skipNodeOperations=["*"]), nodes="nm", declaring="m")
    view = free_devices(cluster)
    set_rules(cluster, NEWER)

    def free():
        view.stamps()
        rows = cluster.nodes.live.nonzero()[0]
        assert view.amounts(rows).tolist() == view.amounts_without(rows, None).tolist()
        return view.amounts(rows).ravel().tolist()

    assert free() == [0, 1]
    cluster.set_node(capable("n").build())
    assert free() == [1, 1]
