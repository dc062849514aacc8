"""Which devices the search chooses. The conformance cases compare it with kube-scheduler's."""

import pytest

from scheduler.devices.requests import AllocationError, Cause
from tests.fakes.devices import (
    DRIVER,
    allocated,
    chosen,
    claim,
    exactly,
    first_available,
    gpu,
    gpus,
    model_is,
    resource_slice,
    searched,
)


def test_devices_in_use_are_skipped_except_for_admin_access():
    objects = [resource_slice("n", gpus(3)), claim("old", status=allocated("n", "gpu-0"))]
    assert chosen(objects, claim("c", exactly(count=2))) == ["gpu-1", "gpu-2"]
    assert chosen(objects, claim("c", exactly(count=3))) is None
    assert chosen(objects, claim("c", exactly(count=3, adminAccess=True))) == ["gpu-0", "gpu-1", "gpu-2"]
    assert chosen(objects, claim("c", exactly(allocationMode="All"))) is None


def test_an_earlier_claim_gives_way_to_a_later_one():
    objects = [resource_slice("n", [gpu("a", "h100"), gpu("b")])]
    assert chosen(objects, claim("any"), claim("picky", exactly(selectors=model_is("h100")))) == ["b", "a"]


def test_the_first_alternative_that_fits_is_used():
    request = first_available({"selectors": model_is("h100")}, {"count": 33}, {"count": 2})
    assert chosen([resource_slice("n", gpus(2))], claim("c", request)) == ["gpu-0", "gpu-1"]


def test_a_device_that_is_no_longer_shared_stays_in_use():
    objects = [resource_slice("n", gpus(1)), claim("old", status=allocated("n", "gpu-0", shareID="x"))]
    assert chosen(objects, claim("c")) is None


def test_a_failing_selector_is_an_error_only_if_the_search_reaches_the_device():
    objects = [resource_slice("n", [gpu("a"), {"name": "bare"}])]
    assert chosen(objects, claim("c", exactly(selectors=model_is("a100")))) == ["a"]
    with pytest.raises(AllocationError, match=f"on device {DRIVER}/n/bare: CEL runtime error: no such key: model"):
        chosen(objects, claim("c", exactly(selectors=model_is("a100"), count=3)))


def test_very_many_requests_are_an_error_rather_than_a_crash():
    objects = [resource_slice("n", gpus(1, allowMultipleAllocations=True))]
    with pytest.raises(AllocationError, match="too many requests"):
        chosen(objects, *(claim(f"c{index}") for index in range(2000)))


def test_a_search_that_is_too_long_to_walk_is_explained_at_the_request_that_fails():
    """The plain search spends all its steps on the second request, which needs the first one's first choice."""
    objects = [resource_slice("n", [gpu("rare", "h100"), *gpus(24)])]
    requests = exactly("any", count=12), exactly("picky", selectors=model_is("h100")), exactly("rest", count=13)
    search = searched(objects, claim("c", *requests), explain=True)
    assert (search.run(), search.furthest, search.picks.by_claim) == (False, (0, 2), [[]])
    causes = [rejection.cause for rejection in search.rejections[search.requests[0][2][0]].values()]
    assert causes == [Cause.TAKEN] * 13
