"""What a pod needs, given the holds on its claims."""

import pytest

from scheduler.devices.usage import HOLDS
from scheduler.plugins.dynamic_resources.claims import ClaimError
from scheduler.plugins.dynamic_resources.demand import demand_of
from scheduler.plugins.dynamic_resources.holds import Hold
from tests.builders import info
from tests.fakes.devices import allocated, claim, cluster_with, first_available, user


def test_only_a_gang_shares_a_held_claim_and_only_until_it_is_released():
    cluster, allocation = cluster_with(claim("p")), claim("p", status=allocated("n", "d")).status.allocation
    cluster.set_object(HOLDS, hold := Hold(claim("p"), allocation))
    assert demand_of(info(user("p")), cluster.objects, share_holds=True).allocated == [(claim("p"), allocation)]
    for hold.releasing in (False, True):
        with pytest.raises(ClaimError, match="default/p is in the process of being allocated"):
            demand_of(info(user("p")), cluster.objects, share_holds=hold.releasing)


def test_every_alternative_needs_its_class():
    cluster = cluster_with(claim("p", first_available({}, {"deviceClassName": "tpu"})))
    with pytest.raises(ClaimError, match="request r/s1: device class tpu does not exist"):
        demand_of(info(user("p")), cluster.objects)
