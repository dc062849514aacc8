import pytest

from scheduler.api import quantity
from scheduler.devices.cel import network, semver, values

OPAQUE = [
    quantity.parse("-1.5Gi"),
    semver.parse("1.2.3-a.1"),
    network.parse_address("::1"),
    network.parse_cidr("10.1.2.3/8"),
]


@pytest.mark.parametrize("value", OPAQUE, ids=values.type_of)
def test_a_value_survives_packing(value):
    packed = values.pack(value)
    assert isinstance(packed, bytearray)
    assert b"\0" not in packed
    assert values.unpack([packed, "a"]) == [value, "a"]


def test_equal_versions_have_equal_bytes():
    assert values.pack(semver.parse("1.0.0+a")) == values.pack(semver.parse("1.0.0+b"))
