"""The summary names causes whose removal would help, and selectors that match nothing show the devices' values."""

import pytest

from scheduler.devices.requests import Cause
from scheduler.devices.state import devices_of
from scheduler.explain.whynot.verifier import Verifier
from scheduler.plugins.dynamic_resources.analysis import shortages
from scheduler.plugins.dynamic_resources.causes import causes_of
from tests.builders import node
from tests.explain.whynot.cluster import Cluster
from tests.fakes.devices import (
    DRIVER,
    allocated,
    claim,
    device_class,
    exactly,
    gpu,
    gpus,
    model_is,
    resource_slice,
    user,
)

HOT = {"taints": [{"key": "hot", "effect": "NoSchedule"}]}
SAME_NUMA = [{"matchAttribute": f"{DRIVER}/numa"}]
REQUEST = "for request r of claim p"


def held(*devices):
    return [claim(f"old-{name}", status=allocated("n", name)) for name in devices]


def named(*counts):
    return [{**exactly(count=number), "name": f"r{index}"} for index, number in enumerate(counts)]


CASES = {
    "too few despite a taint": (
        [gpu("a", **HOT), gpu("b")],
        [claim("p", exactly(count=8))],
        f"too few devices {REQUEST}",
    ),
    "too few despite a holder": (gpus(2), [*held("gpu-0"), claim("p", exactly(count=3))], f"too few devices {REQUEST}"),
    "too few despite a selector": (
        gpus(2),
        [claim("p", exactly(count=3, selectors=model_is("l4")))],
        f"too few devices {REQUEST}",
    ),
    "a taint": ([gpu("a", **HOT), gpu("b")], [claim("p", exactly(count=2))], f"tainted devices {REQUEST}"),
    "a taint behind a holder": (
        [gpu("a", **HOT)],
        [*held("a"), claim("p")],
        f"too few devices that are free and are untainted {REQUEST}",
    ),
    "a selector, not the holder of a device that matches": (
        [gpu("a", model="l4"), gpu("b"), gpu("c")],
        [*held("a"), claim("p", exactly(count=2, selectors=model_is("l4")))],
        "too few devices that match the selectors of request r of claim p",
    ),
    "a constraint, not the other requests": (
        [gpu("a"), gpu("b"), gpu("c", numa=1)],
        [claim("p", *named(1, 1, 1), constraints=SAME_NUMA)],
        "no devices that meet the constraints of claim p",
    ),
    "a holder, not the other request": (
        gpus(4),
        [*held("gpu-0"), claim("p", *named(2, 2))],
        "too few free devices for request r1 of claim p",
    ),
    "the other request, not a holder": (
        gpus(3),
        [*held("gpu-0"), claim("p", *named(2, 2))],
        "too few devices left for request r1 of claim p",
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_the_summary_names_causes_whose_removal_would_help(case):
    devices, claims, words = CASES[case]
    cluster = Cluster([node("n")], objects=[device_class(), resource_slice("n", devices), *claims])
    assert cluster.why_not(user("p")).sentence == f"p does not fit on the only node: n has {words}"


def test_a_suggestion_for_two_nodes_that_fail_at_different_requests_appears_once():
    slices = [resource_slice(name, [gpu("a"), gpu("b", numa=numa), gpu("c", numa=2)]) for numa, name in enumerate("mn")]
    wanted = claim("p", *named(1, 1, 1), constraints=SAME_NUMA)
    answer = Cluster([node("m"), node("n")], objects=[device_class(), *slices, wanted]).why_not(user("p"))
    assert [one.kind for one in answer.helps] == ["dropDeviceConstraint"]


def test_a_selector_that_matches_nothing_shows_the_values():
    slices = [resource_slice("m", gpus(2)), resource_slice("n", [gpu("a", model="l4")])]

    def unmatched(model, count=1):
        objects = [device_class(), *slices, claim("p", exactly(count=count, selectors=model_is(model)))]
        return Cluster([node("m"), node("n")], objects=objects).why_not(user("p")).unmatched

    (sentence,) = unmatched("A100")
    assert sentence.startswith("No device of class gpu matches the selector `")
    assert sentence.endswith('; model is "a100" (2 devices) and "l4" (1 device)')
    assert unmatched("l4", count=2) == ()


def test_searching_for_causes_reports_no_allocation_as_new():
    objects = [device_class(), resource_slice("n", gpus(1)), *held("gpu-0"), claim("p")]
    cluster, reported = Cluster([node("n")], objects=objects), []
    survey = Verifier(cluster.state, cluster.profile, cluster.info(user("p"))).survey()
    devices_of(cluster.state).usage.on_stored = reported.append
    assert causes_of(survey, shortages(survey)[0]) == (Cause.IN_USE,)
    assert not reported
    assert devices_of(cluster.state).usage.on_stored == reported.append
