"""IP addresses and CIDRs, as Kubernetes' CEL library parses and classifies them.

Source: k8s.io/apiserver/pkg/cel/library/ip.go and cidr.go.
"""

from __future__ import annotations

import re
from ipaddress import IPv4Address, IPv6Address, ip_address, ip_network
from typing import Final, NamedTuple

Address = IPv4Address | IPv6Address

_PREFIX_LENGTH: Final = re.compile(r"0|[1-9][0-9]{0,2}")


class Cidr(NamedTuple):
    """A prefix. The address keeps its host bits."""

    address: Address
    length: int

    def __str__(self) -> str:
        return f"{self.address}/{self.length}"

    def masked(self) -> Cidr:
        """Return the prefix without host bits."""
        return Cidr(ip_network(str(self), strict=False).network_address, self.length)

    def contains(self, other: Address | Cidr) -> bool:
        """Whether the address, or every address of the other prefix, is in this one."""
        address, length = other if isinstance(other, Cidr) else (other, other.max_prefixlen)
        host_bits = address.max_prefixlen - self.length
        return (
            address.version == self.address.version
            and length >= self.length
            and int(address) >> host_bits == int(self.address) >> host_bits
        )


def parse_address(text: str) -> Address:
    """Return the address in `text`. Raises ValueError."""
    try:
        address = ip_address(text)
    except ValueError:
        raise ValueError(f'IP Address "{text}" parse error during conversion from string') from None
    if "%" in text:
        raise ValueError(f'IP address "{text}" with zone value is not allowed')
    if isinstance(address, IPv6Address) and address.ipv4_mapped is not None:
        raise ValueError(f'IPv4-mapped IPv6 address "{text}" is not allowed')
    return address


def parse_cidr(text: str) -> Cidr:
    """Return the prefix in `text`. Raises ValueError."""
    host, _, length = text.rpartition("/")
    if _PREFIX_LENGTH.fullmatch(length) and int(length) <= (address := parse_address(host)).max_prefixlen:
        return Cidr(address, int(length))
    raise ValueError(f'network address parse error during conversion from string: "{text}" has no valid prefix length')


def is_link_local_multicast(address: Address) -> bool:
    """Whether the address is in 224.0.0.0/24, or is an IPv6 multicast address with link-local scope."""
    if address.version == 4:
        return address.packed[:3] == b"\xe0\0\0"
    return address.packed[0] == 0xFF and address.packed[1] & 0x0F == 2


def is_global_unicast(address: Address) -> bool:
    """Whether the address is an ordinary unicast address. As in Go, private addresses are."""
    special = address.is_unspecified or address.is_loopback or address.is_multicast or address.is_link_local
    return not special and address.packed != b"\xff" * 4
