"""Which class backs an extended resource."""

from scheduler.devices.classes import IMPLICIT_PREFIX, class_for
from tests.fakes.devices import cluster_with, device_class


def test_the_newest_class_wins_and_then_the_first_name():
    years = {"a": 2020, "c": 2021, "b": 2021}
    stamps = {name: {"creationTimestamp": f"{year}-01-01T00:00:00Z"} for name, year in years.items()}
    objects = cluster_with(*(device_class(name, stamps[name], extendedResourceName="x.io/y") for name in years)).objects
    assert class_for("x.io/y", objects).metadata.name == "b"
    assert class_for(IMPLICIT_PREFIX + "a", objects).metadata.name == "a"
    assert class_for("x.io/z", objects) is None
