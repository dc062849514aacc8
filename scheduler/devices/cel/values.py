"""Carries Kubernetes' own types through the library, which has no opaque values.

Such a value travels as CEL `bytes`: a letter for the type, then text. Selectors themselves cannot use bytes. Equal
versions, addresses and prefixes have equal bytes. Equal quantities need not, because `isInteger` depends on how a
quantity was written.
"""

from __future__ import annotations

from ipaddress import IPv4Address, IPv6Address, ip_address
from typing import Any, Final

from scheduler.api.amount import DECIMAL_SI, Quantity
from scheduler.devices.cel import network, semver

QUANTITY: Final = "kubernetes.Quantity"
SEMVER: Final = "kubernetes.Semver"
IP: Final = "net.IP"
CIDR: Final = "net.CIDR"
OPAQUE: Final = frozenset({QUANTITY, SEMVER, IP, CIDR})


class Computed(Quantity):
    """A result of `add` or `sub`. Kubernetes refuses one on the right side of `==`."""

    __slots__ = ()


_TYPES: Final[dict[type, str]] = {
    bool: "bool",
    int: "int",
    float: "double",
    str: "string",
    list: "list",
    Quantity: QUANTITY,
    Computed: QUANTITY,
    semver.Semver: SEMVER,
    IPv4Address: IP,
    IPv6Address: IP,
    network.Cidr: CIDR,
}


def type_of(value: object) -> str:
    """Return the CEL type of an unpacked value, without parameters; "dyn" if no function takes that type."""
    return _TYPES.get(type(value), "dyn")


def pack(value: object) -> object:
    """Return a value as the library takes it."""
    if isinstance(value, Quantity):
        text = f"{'R' if isinstance(value, Computed) else 'Q'}{value.unscaled:x} {value.scale} {value.big:d}"
    elif isinstance(value, semver.Semver):
        text = f"V{value.text}"
    elif isinstance(value, network.Address):
        text = f"I{value}"
    elif isinstance(value, network.Cidr):
        text = f"C{value}"
    else:
        return value
    return bytearray(text, "ascii")


def unpack(value: object) -> Any:
    """Return the value that was packed. Lists are unpacked too."""
    if isinstance(value, list):
        return [unpack(item) for item in value]
    if not isinstance(value, bytearray):
        return value
    letter, text = chr(value[0]), value[1:].decode()
    if letter == "V":
        return semver.parse(text)
    if letter == "I":
        return ip_address(text)
    if letter == "C":
        return network.parse_cidr(text)
    unscaled, scale, big = text.split()
    return (Computed if letter == "R" else Quantity)(int(unscaled, 16), int(scale), big=big == "1", form=DECIMAL_SI)
