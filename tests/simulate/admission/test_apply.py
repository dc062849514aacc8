"""Manifests applied to stored objects."""

from __future__ import annotations

from scheduler.simulate.admission.apply import applied_over
from scheduler.simulate.storage.volumes import bound_pair
from tests.simulate.admission.objects import disk, new_claim, quota


def test_claims_and_volumes_stay_bound():
    volume, claim = bound_pair(disk("v"), new_claim())
    assert (applied_over(volume, disk("v")), applied_over(claim, new_claim())) == (volume, claim)


def test_a_raised_quota_keeps_its_usage():
    assert applied_over(quota({"pods": 1}, {"pods": 1}), quota({"pods": 2})) == quota({"pods": 2}, {"pods": 1})
