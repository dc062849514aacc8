import pytest

from scheduler.devices.cel.network import parse_address, parse_cidr
from tests.devices.cel.corpus import evaluate


@pytest.mark.parametrize(
    ("cidr", "address", "contained"),
    [("10.1.2.3/8", "10.9.9.9", True), ("10.0.0.0/8", "11.0.0.0", False), ("::/0", "10.0.0.1", False)],
)
def test_a_prefix_contains_addresses_of_its_family_only(cidr, address, contained):
    assert parse_cidr(cidr).contains(parse_address(address)) is contained


@pytest.mark.parametrize(
    ("text", "reason"), [("fe80::1%a", "zone"), ("::ffff:1.2.3.4", "mapped"), ("a", "parse error")]
)
def test_an_invalid_address_gives_the_reason(text, reason):
    with pytest.raises(ValueError, match=reason):
        parse_address(text)


@pytest.mark.parametrize(("text", "expected"), [("10.1.0.0/16", True), ("10.1.0.1/16", False), ("::1/128", True)])
def test_a_mask_has_no_host_bits(text, expected):
    assert evaluate(f'cidr("{text}").isMask()') is expected
