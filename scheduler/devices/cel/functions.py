"""The functions of Kubernetes' CEL environment that the library lacks, with their signatures.

Source: k8s.io/apiserver/pkg/cel/library and github.com/google/cel-go/ext.
"""

from __future__ import annotations

from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Any, Final

from scheduler.api import quantity
from scheduler.api.amount import DECIMAL_SI, Quantity
from scheduler.api.int64 import fits64, low64
from scheduler.devices.cel import formats, interpolation, lists, network, patterns, semver, strings, times, urls
from scheduler.devices.cel.errors import NO_OVERLOAD
from scheduler.devices.cel.values import (
    CIDR,
    FORMAT,
    IP,
    OPAQUE,
    QUANTITY,
    SEMVER,
    URL,
    Computed,
    TypeName,
    pack,
    type_of,
    unpack,
)

if TYPE_CHECKING:
    from collections.abc import Callable

_STRING, _INT, _BOOL, _STRINGS = "string", "int", "bool", "list<string>"
_LISTS: Final = ("list", "list")


@dataclass(slots=True, frozen=True)
class Overload:
    """One signature. A method's name starts with ".", and its first parameter is the receiver.

    A name that starts with "@" can be called only by rewritten expressions.
    """

    name: str
    parameters: tuple[str, ...]
    result: str
    function: Callable[..., object]


def invoke(name: str, arguments: list[object]) -> object:
    """Call the overload that takes the packed arguments, and pack its result. Raises ValueError."""
    values = unpack(arguments)
    types = tuple(map(type_of, values))
    for parameters in (types, (*types[:1], "dyn"), ("dyn", "dyn")):
        if len(parameters) == len(types) and (function := _BY_SIGNATURE.get((name, *parameters))):
            return pack(function(*values))
    raise ValueError(NO_OVERLOAD)


def _succeeds(parse: Callable[..., object]) -> Callable[..., bool]:
    def succeeds(*arguments: object) -> bool:
        try:
            parse(*arguments)
        except ValueError:
            return False
        return True

    return succeeds


def _quantity(text: str) -> Quantity:
    # Unlike a quantity in JSON, this one may not have spaces around it.
    return quantity.parse(text if text == text.strip(strings.SPACE) else "")


def _integer(amount: Quantity) -> int:
    """Return the amount if Go holds it as an int64 without decimal places (`Quantity.AsInt64`)."""
    if not amount.big and amount.scale >= 0 and fits64(number := amount.unscaled * 10 ** min(amount.scale, 19)):
        return int(number)
    raise ValueError("cannot convert value to integer")


def _add(amount: Quantity, other: Quantity | int) -> Computed:
    total = amount + (other if isinstance(other, Quantity) else Quantity(other, 0, big=False, form=DECIMAL_SI))
    return Computed(total.unscaled, total.scale, big=total.big, form=total.format)


def _sub(amount: Quantity, other: Quantity | int) -> Computed:
    if isinstance(other, Quantity):
        return _add(amount, Quantity(-other.unscaled, other.scale, big=other.big, form=other.format))
    return _add(amount, -other)


def _semver(text: str, normalize: object = False) -> semver.Semver:
    return semver.parse(semver.normalize(text) if normalize else text)


def _contains(parse: Callable[[str], network.Address | network.Cidr]) -> Callable[[network.Cidr, str], bool]:
    def contains(cidr: network.Cidr, text: str) -> bool:
        try:
            return cidr.contains(parse(text))
        except ValueError:
            raise ValueError(NO_OVERLOAD) from None  # Kubernetes loses the reason here too

    return contains


def _optional(name: str, required: tuple[str, ...], last: str, result: str, function: Any) -> list[Overload]:
    """Return the overloads without and with a last parameter."""
    return [Overload(name, required, result, function), Overload(name, (*required, last), result, function)]


def _ordering(type_: str) -> list[Overload]:
    return [
        Overload(".isGreaterThan", (type_, type_), _BOOL, lambda a, b: b < a),
        Overload(".isLessThan", (type_, type_), _BOOL, lambda a, b: a < b),
        Overload(".compareTo", (type_, type_), _INT, lambda a, b: (b < a) - (a < b)),
    ]


OVERLOADS: Final = (
    Overload("quantity", (_STRING,), QUANTITY, _quantity),
    Overload("isQuantity", (_STRING,), _BOOL, _succeeds(_quantity)),
    Overload("sign", (QUANTITY,), _INT, lambda amount: amount.sign),
    Overload(".asApproximateFloat", (QUANTITY,), "double", Quantity.approximate),
    Overload(".asInteger", (QUANTITY,), _INT, _integer),
    Overload(".isInteger", (QUANTITY,), _BOOL, _succeeds(_integer)),
    *(Overload(".add", (QUANTITY, other), QUANTITY, _add) for other in (QUANTITY, _INT)),
    *(Overload(".sub", (QUANTITY, other), QUANTITY, _sub) for other in (QUANTITY, _INT)),
    *_ordering(QUANTITY),
    *_optional("semver", (_STRING,), _BOOL, SEMVER, _semver),
    *_optional("isSemver", (_STRING,), _BOOL, _BOOL, _succeeds(_semver)),
    Overload(".major", (SEMVER,), _INT, lambda version: low64(version.numbers[0])),
    Overload(".minor", (SEMVER,), _INT, lambda version: low64(version.numbers[1])),
    Overload(".patch", (SEMVER,), _INT, lambda version: low64(version.numbers[2])),
    *_ordering(SEMVER),
    Overload(".charAt", (_STRING, _INT), _STRING, strings.char_at),
    *_optional(".indexOf", (_STRING, _STRING), _INT, _INT, strings.index_of),
    *_optional(".lastIndexOf", (_STRING, _STRING), _INT, _INT, strings.last_index_of),
    Overload(".lowerAscii", (_STRING,), _STRING, lambda text: text.translate(strings.LOWER)),
    Overload(".upperAscii", (_STRING,), _STRING, lambda text: text.translate(strings.UPPER)),
    *_optional(".replace", (_STRING, _STRING, _STRING), _INT, _STRING, str.replace),
    *_optional(".split", (_STRING, _STRING), _INT, _STRINGS, strings.split),
    *_optional(".substring", (_STRING, _INT), _INT, _STRING, strings.substring),
    Overload(".trim", (_STRING,), _STRING, lambda text: text.strip(strings.SPACE)),
    *_optional(".join", (_STRINGS,), _STRING, _STRING, strings.join),
    Overload("strings.quote", (_STRING,), _STRING, strings.quote),
    Overload("@convertible", (_STRING, _STRING), _STRING, strings.convertible),
    Overload("@beforeMatch", (_STRING, _STRING), _STRINGS, patterns.before_match),
    Overload("@beforeFind", (_STRING, _STRING), _STRINGS, patterns.before_find),
    Overload("@find", (_STRING,), _STRING, patterns.first_marked),
    *_optional("@findAll", (_STRING,), _INT, _STRINGS, patterns.all_marked),
    Overload(".format", (_STRING, "list<dyn>"), _STRING, interpolation.interpolate),
    Overload("@_==_", ("dyn", "dyn"), _BOOL, lists.equal),
    Overload("@_!=_", ("dyn", "dyn"), _BOOL, lambda a, b: not lists.same(a, b)),
    *(Overload("@in", (type_, "dyn"), _BOOL, lists.contains) for type_ in ("list", "map")),
    *(Overload(".isSorted", (f"list<{type_}>",), _BOOL, lists.is_sorted) for type_ in lists.ORDERED),
    Overload("@min", ("list",), _INT, partial(lists.extreme_position, min)),
    Overload("@max", ("list",), _INT, partial(lists.extreme_position, max)),
    Overload("@sum", ("list",), "dyn", lists.total),
    Overload("@distinct", ("list",), "list", lists.distinct_positions),
    Overload("@comparable", ("list",), _BOOL, _succeeds(lists.comparable)),
    Overload(".indexOf", ("list<dyn>", "dyn"), _INT, lambda items, item: lists.positions(items, item)[0]),
    Overload(".lastIndexOf", ("list<dyn>", "dyn"), _INT, lambda items, item: lists.positions(items, item)[-1]),
    Overload(".includes", ("dyn", "dyn"), _BOOL, lists.includes),
    Overload("@sets.contains", _LISTS, _BOOL, lists.contains_all),
    Overload("@sets.equivalent", _LISTS, _BOOL, lambda a, b: lists.contains_all(a, b) and lists.contains_all(b, a)),
    Overload("@sets.intersects", _LISTS, _BOOL, lambda a, b: any(lists.contains(b, each) for each in a)),
    Overload("ip", (_STRING,), IP, network.parse_address),
    Overload("isIP", (_STRING,), _BOOL, _succeeds(network.parse_address)),
    Overload("ip.isCanonical", (_STRING,), _BOOL, lambda text: str(network.parse_address(text)) == text),
    Overload(".family", (IP,), _INT, lambda address: address.version),
    Overload(".isUnspecified", (IP,), _BOOL, lambda address: address.is_unspecified),
    Overload(".isLoopback", (IP,), _BOOL, lambda address: address.is_loopback),
    Overload(".isLinkLocalUnicast", (IP,), _BOOL, lambda address: address.is_link_local),
    Overload(".isLinkLocalMulticast", (IP,), _BOOL, network.is_link_local_multicast),
    Overload(".isGlobalUnicast", (IP,), _BOOL, network.is_global_unicast),
    Overload("cidr", (_STRING,), CIDR, network.parse_cidr),
    Overload("isCIDR", (_STRING,), _BOOL, _succeeds(network.parse_cidr)),
    Overload(".containsIP", (CIDR, IP), _BOOL, network.Cidr.contains),
    Overload(".containsIP", (CIDR, _STRING), _BOOL, _contains(network.parse_address)),
    Overload(".containsCIDR", (CIDR, CIDR), _BOOL, network.Cidr.contains),
    Overload(".containsCIDR", (CIDR, _STRING), _BOOL, _contains(network.parse_cidr)),
    Overload(".ip", (CIDR,), IP, lambda cidr: cidr.address),
    Overload(".prefixLength", (CIDR,), _INT, lambda cidr: cidr.length),
    Overload(".masked", (CIDR,), CIDR, network.Cidr.masked),
    Overload(".isMask", (CIDR,), "bool", lambda cidr: cidr == cidr.masked()),  # from Kubernetes 1.38
    Overload("url", (_STRING,), URL, urls.parse),
    Overload("isURL", (_STRING,), _BOOL, _succeeds(urls.check)),
    Overload(".getScheme", (URL,), _STRING, lambda url: url.scheme),
    Overload(".getHost", (URL,), _STRING, lambda url: url.host),
    Overload(".getHostname", (URL,), _STRING, lambda url: url.host_and_port()[0]),
    Overload(".getPort", (URL,), _STRING, lambda url: url.host_and_port()[1]),
    Overload(".getEscapedPath", (URL,), _STRING, lambda url: url.escaped_path),
    Overload(".getQuery", (URL,), "map<string,list<string>>", urls.Url.query),
    *(Overload(f"format.{name}", (), FORMAT, partial(formats.Format, name)) for name in formats.NAMES),
    Overload("@named", (_STRING,), "list", lambda name: [formats.Format(name)] if name in formats.NAMES else []),
    Overload("@validate", (FORMAT, _STRING), _STRINGS, formats.Format.problems),
    Overload("@getMilliseconds", ("duration",), _INT, times.Duration.milliseconds),
    Overload("@int", ("duration",), _INT, lambda duration: duration.nanoseconds),
    Overload("@noteOffset", (_INT,), _INT, times.note_offset),
    Overload("@timestampText", ("timestamp", "dyn"), _STRING, times.Timestamp.as_parsed_from),
    Overload("@bytes", (_STRING,), "bytes", str.encode),
    Overload("@bytes", ("bytes",), "bytes", bytes),
    Overload("@_+_", ("bytes", "bytes"), "bytes", bytes.__add__),
    *(Overload("@type", (type_,), "type", lambda value: TypeName(type_of(value))) for type_ in OPAQUE),
    *(Overload("@string", (type_,), _STRING, interpolation.as_string) for type_ in (*lists.ORDERED, IP, CIDR)),
)
NAMES: Final = frozenset(overload.name for overload in OVERLOADS)

_BY_SIGNATURE: Final = {
    (overload.name, *(parameter.partition("<")[0] for parameter in overload.parameters)): overload.function
    for overload in OVERLOADS
}
