"""Who is woken when a hold ends."""

import pytest

from scheduler.framework.handle import Handle
from scheduler.plugins.dynamic_resources.holds import Holds, hold_on
from tests.fakes.devices import allocated, claim, cluster_with

ALLOCATION = claim("c", status=allocated("n", "gpu-0")).status.allocation


@pytest.mark.parametrize(
    ("allocation", "written", "woken"), [(ALLOCATION, False, ["ns/p"]), (ALLOCATION, True, []), (None, False, [])]
)
def test_pods_of_any_profile_are_woken_if_the_last_user_frees_devices(allocation, written, woken):
    activated = []
    handle = Handle(cluster_with(), None, lambda _: True, activate=activated.extend)
    holds, other_profile = Holds(handle), Holds(handle)
    other_profile.note_rejection("ns/before")
    hold = holds.join(claim("c"), allocation)
    assert holds.join(claim("c")) is hold
    other_profile.note_rejection("ns/p")
    hold.written = written
    holds.leave(hold)
    assert (activated, hold_on(claim("c"), handle.state.objects)) == ([], hold)
    holds.leave(hold)
    assert (activated, hold_on(claim("c"), handle.state.objects)) == (woken, None)
