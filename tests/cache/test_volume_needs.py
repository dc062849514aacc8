"""Which volumes affect scheduling."""

from scheduler.cache.volume_needs import VolumeNeeds, volume_needs
from tests.builders import pod


def test_scratch_volumes_are_ignored():
    assert volume_needs(pod("p").volume("tmp", emptyDir={}).build()) is None


def test_claims_are_listed():
    built = pod("p").volume("data", persistentVolumeClaim={"claimName": "c"}).build()
    assert volume_needs(built) == VolumeNeeds(("c",), False, (), ())
