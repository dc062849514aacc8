"""A pod's usage where Kubernetes 1.37 and 1.38 differ, and what it holds through devices."""

import pytest

from scheduler.api.requests import existing_requests, fit_scored_requests, incoming_requests
from tests.builders import info, pod, state

RELEASES = (1, 37), (1, 38)
MIB = 2**20
BOUND = pod("p").cpu("1").on("n")
EXTRA = [{"containerName": "main", "requests": {"cpu": "2"}}, {"containerName": "", "requests": {"cpu": "3"}}]
CLAIMS = [
    {"containers": ["a"], "mapping": [{"name": "cpu", "quantity": "2"}]},
    {"containers": ["a", "b"], "overhead": [{"name": "cpu", "perPod": "500m", "perContainer": "250m"}]},
]
HELD = [("status.extraNodeAllocatableResources", EXTRA), ("status.nodeAllocatableResourceClaimStatuses", CLAIMS)]


def cpu(builder):
    """Return the milli-CPU that the cache counts, on each release."""
    return [info(builder, state(release=release)).usage.requests["cpu"] for release in RELEASES]


def totals(builder, amount):
    return builder.set("status.allocatedResources", {"cpu": amount}).set("status.resources.requests", {"cpu": amount})


@pytest.mark.parametrize(("field", "value"), HELD)
class TestDevices:
    def test_they_add_to_a_bound_pod(self, field, value):
        assert cpu(BOUND.set(field, value)) == [4000, 4000]

    def test_they_add_to_a_resized_container(self, field, value):
        resized = BOUND.set("status.containerStatuses", [{"name": "main", "allocatedResources": {"cpu": "2"}}])
        assert cpu(resized.set(field, value)) == [5000, 5000]

    def test_the_kubelets_totals_and_pod_level_requests_include_them(self, field, value):
        assert cpu(totals(BOUND, "4").set(field, value)) == [4000, 4000]
        assert cpu(BOUND.set("spec.resources.requests", {"cpu": "6"}).set(field, value)) == [6000, 6000]

    def test_a_pending_pods_stale_status_does_not_count(self, field, value):
        assert cpu(pod("p").cpu("1").set(field, value)) == [1000, 1000]

    def test_a_pod_of_the_same_shape_does_not_share_them(self, field, value):
        cluster = state()
        holder, other = info(BOUND.set(field, value), cluster), info(BOUND, cluster)
        assert holder.shape is other.shape
        assert (holder.usage.requests["cpu"], other.usage.requests["cpu"]) == (4000, 1000)


@pytest.mark.parametrize("builder", [BOUND, BOUND.set("spec.resources.requests", {"cpu": "1"})], ids=["sum", "pod"])
def test_the_overhead_in_the_kubelets_totals_counts_once_from_1_38(builder):
    assert cpu(totals(builder.set("spec.overhead", {"cpu": "250m"}), "1250m")) == [1500, 1250]


def test_pod_level_allocated_resources_count_alone_from_1_38():
    assert cpu(BOUND.set("spec.resources.requests", {"cpu": "1"}).set("status.allocatedResources", {"cpu": "2"})) == [
        1000,
        2000,
    ]


def test_a_container_that_left_the_spec_counts_from_1_38():
    assert cpu(BOUND.set("status.containerStatuses", [{"name": "old", "allocatedResources": {"cpu": "2"}}])) == [
        1000,
        3000,
    ]


def test_containers_beside_pod_level_requests_get_the_scoring_defaults_from_1_38():
    mixed = pod("p").memory("100Mi").container(name="bare").set("spec.resources.requests", {"cpu": "1"}).build()
    assert [existing_requests(mixed, release).nonzero_memory for release in RELEASES] == [100 * MIB, 300 * MIB]


def test_the_fit_score_sees_pod_level_requests_from_1_38():
    whole = pod("p").set("spec.resources.requests", {"cpu": "3"}).build()
    assert [fit_scored_requests(whole, release)["cpu"] for release in RELEASES] == [100, 3000]


def test_pids_and_swap_are_not_counted():
    limited = pod("p").cpu("1").container(name="c", resources={"limits": {"swap": "1Gi"}})
    assert incoming_requests(limited.set("spec.resources.limits", {"pids": "256"}).build()) == {"cpu": 1000}
