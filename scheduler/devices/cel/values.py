"""Carries values between the library and Python, and Kubernetes' own types through the library.

The library has no opaque values, so these travel as CEL `bytes`: a letter for the type, then text. A selector's own
bytes have a letter too, so it cannot forge the others. Equal values have equal bytes, except quantities, because
`isInteger` depends on how a quantity was written.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from datetime import datetime, timedelta
from ipaddress import IPv4Address, IPv6Address, ip_address
from typing import TYPE_CHECKING, Any, Final

from cel_expr_python import cel

from scheduler.api.amount import DECIMAL_SI, Quantity
from scheduler.devices.cel import formats, network, semver, times, urls
from scheduler.devices.cel.errors import unsupported

if TYPE_CHECKING:
    from collections.abc import Callable

QUANTITY: Final = "kubernetes.Quantity"
SEMVER: Final = "kubernetes.Semver"
IP: Final = "net.IP"
CIDR: Final = "net.CIDR"
URL: Final = "kubernetes.URL"
FORMAT: Final = "kubernetes.NamedFormat"
OPAQUE: Final = frozenset({QUANTITY, SEMVER, IP, CIDR, URL, FORMAT})

DEVICE: Final = "kubernetes.DRADevice"
"""The type of `device` for the checker. Its value is a map."""
FIELDS: Final = {
    "driver": "string",
    "attributes": "map<string,map<string,dyn>>",
    "capacity": f"map<string,map<string,{QUANTITY}>>",
    "allowMultipleAllocations": "bool",
}

BYTES_MARK: Final = b"B"
FIRST_OPAQUE_MARK: Final = b"C"
"""The letters from this one on mark the types in `OPAQUE`, and times on their way to Python."""
TIME_MARKS: Final = {"duration": b"D", "timestamp": b"T"}

_NOT_TEXT: Final = re.compile("[\0\ud800-\udfff]")
_GO_TYPE_NAMES: Final = {
    "null": "null_type",
    "duration": "google.protobuf.Duration",
    "timestamp": "google.protobuf.Timestamp",
}


class Computed(Quantity):
    """A result of `add` or `sub`. Kubernetes refuses one on the right side of `==`."""

    __slots__ = ()


@dataclass(slots=True, frozen=True)
class TypeName:
    """A result of `type()`."""

    name: str

    def __str__(self) -> str:
        return self.name


_TYPES: Final[dict[type, str]] = {
    bool: "bool",
    int: "int",
    float: "double",
    str: "string",
    bytes: "bytes",
    list: "list",
    dict: "map",
    times.Duration: "duration",
    times.Timestamp: "timestamp",
    Quantity: QUANTITY,
    Computed: QUANTITY,
    semver.Semver: SEMVER,
    IPv4Address: IP,
    IPv6Address: IP,
    network.Cidr: CIDR,
    urls.Url: URL,
    formats.Format: FORMAT,
}


def _quantity(kind: type[Quantity], text: str) -> Quantity:
    unscaled, scale, big = text.split()
    return kind(int(unscaled, 16), int(scale), big=big == "1", form=DECIMAL_SI)


def _quantity_text(amount: Quantity) -> str:
    return f"{amount.unscaled:x} {amount.scale} {amount.big:d}"


_WRITERS: Final[dict[type, tuple[str, Callable[[Any], str]]]] = {
    TypeName: ("A", str),
    network.Cidr: ("C", str),
    formats.Format: ("F", lambda value: value.name),
    IPv4Address: ("I", str),
    IPv6Address: ("I", str),
    Quantity: ("Q", _quantity_text),
    Computed: ("R", _quantity_text),
    urls.Url: ("U", lambda value: value.text),
    semver.Semver: ("V", lambda value: value.text),
}
_READERS: Final[dict[str, Callable[[str], object]]] = {
    "A": TypeName,
    "C": network.parse_cidr,
    "D": times.duration,
    "F": formats.Format,
    "I": ip_address,
    "Q": lambda text: _quantity(Quantity, text),
    "R": lambda text: _quantity(Computed, text),
    "T": times.timestamp,
    "U": urls.restore,
    "V": semver.parse,
}


def type_of(value: object) -> str:
    """Return the CEL type of an unpacked value, without parameters; "dyn" if no function takes that type.

    The library passes a uint as an int.
    """
    return _TYPES.get(type(value), "dyn")


def pack(value: object) -> Any:
    """Return a value as the library takes it. Raises ValueError for a string that it would cut short or refuse."""
    if writer := _WRITERS.get(type(value)):
        return bytearray(writer[0] + writer[1](value), "utf-8")
    if isinstance(value, str) and _NOT_TEXT.search(value):
        raise unsupported("a NUL character or invalid UTF-8 in a string")
    if isinstance(value, bytes):
        return bytearray(BYTES_MARK + value)
    if isinstance(value, list):
        return [pack(item) for item in value]
    if isinstance(value, dict):
        return {pack(key): pack(item) for key, item in value.items()}
    return value


def unpack(value: object) -> Any:
    """Return the value that was packed. Lists and maps are unpacked too."""
    if isinstance(value, bytearray):
        return bytes(value[1:]) if value.startswith(BYTES_MARK) else _READERS[chr(value[0])](value[1:].decode())
    if isinstance(value, list):
        return [unpack(item) for item in value]
    if isinstance(value, dict):
        return {key: unpack(item) for key, item in value.items()}
    if isinstance(value, cel.Type):
        name = value.name().partition("<")[0].lower()
        return TypeName(_GO_TYPE_NAMES.get(name, name))
    if isinstance(value, timedelta | datetime):  # It has lost its nanoseconds.
        raise unsupported("passing a map or an untyped list of durations or timestamps to this function")
    return value
