"""The pod fingerprint, against published values."""

import pytest

from scheduler.contrib.node_resource_topology.fingerprint import fingerprint, xxh64


@pytest.mark.parametrize(
    ("data", "expected"),
    [
        (b"", 0xEF46DB3751D8E999),
        (b"abc", 0x44BC2CF5AD770999),
        (b"The quick brown fox jumps over the lazy dog", 0x0B242D361FDA71BC),
    ],
)
def test_xxh64(data, expected):
    assert xxh64(data) == expected


def test_the_fingerprint_is_the_exporters_in_any_order():
    pods = [("ns3", "n2"), ("ns1", "n1"), ("ns2", "n1"), ("ns1", "n2"), ("ns3", "n1")]
    assert fingerprint(pods) == fingerprint(reversed(pods)) == "pfp0v001b92008c14168b3a6"
