"""The functions of Kubernetes' CEL environment that the library lacks, with their signatures.

Source: k8s.io/apiserver/pkg/cel/library (quantity.go, semverlib.go, lists.go, regex.go, ip.go, cidr.go).
"""

from __future__ import annotations

from dataclasses import dataclass
from itertools import pairwise
from typing import TYPE_CHECKING, Any, Final

from scheduler.api import quantity
from scheduler.api.amount import DECIMAL_SI, Quantity
from scheduler.api.int64 import fits64, low64
from scheduler.devices.cel import network, patterns, semver, strings
from scheduler.devices.cel.values import CIDR, IP, QUANTITY, SEMVER, Computed, pack, type_of, unpack

if TYPE_CHECKING:
    from collections.abc import Callable

NO_OVERLOAD: Final = "no such overload"

_STRING, _INT, _BOOL, _STRINGS = "string", "int", "bool", "list<string>"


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


def _quantities_equal(amount: Quantity, other: Quantity) -> bool:
    if isinstance(other, Computed):
        raise ValueError(NO_OVERLOAD)
    return amount == other


def _semver(text: str, normalize: object = False) -> semver.Semver:
    return semver.parse(semver.normalize(text) if normalize else text)


def _equal(a: object, b: object) -> bool:
    """Compare as CEL does, where `true` is not 1."""
    if isinstance(a, list) and isinstance(b, list):
        return len(a) == len(b) and all(map(_equal, a, b))
    if isinstance(a, dict) and isinstance(b, dict):
        return a.keys() == b.keys() and all(_equal(value, b[key]) for key, value in a.items())
    return isinstance(a, bool) == isinstance(b, bool) and not isinstance(b, Computed) and a == b


def _positions(items: list[object], item: object) -> list[int]:
    return [at for at, each in enumerate(items) if _equal(each, item)] or [-1]


def _includes(target: object, item: object) -> bool:
    return any(_equal(each, item) for each in (target if isinstance(target, list) else [target]))


def _comparable(items: list[Any]) -> list[Any]:
    types = set(map(type_of, items))
    if not (types <= {_INT, "double"} or types in ({_STRING}, {_BOOL})):
        raise ValueError(NO_OVERLOAD)
    return items


def _extreme(choose: Callable[[list[Any]], object]) -> Callable[[list[Any]], object]:
    def extreme(items: list[Any]) -> object:
        if not items:
            raise ValueError(f"{choose.__name__} called on empty list")
        return choose(_comparable(items))

    return extreme


def _sum(items: list[Any]) -> object:
    if set(map(type_of, items)) not in (set(), {_INT}, {"double"}):
        raise ValueError(NO_OVERLOAD)
    total = 0
    for item in items:
        total += item
        if isinstance(item, int) and not fits64(total):
            raise ValueError("integer overflow")
    return total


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


def _aggregates(type_: str) -> list[Overload]:
    items = (f"list<{type_}>",)
    return [
        Overload(".isSorted", items, _BOOL, lambda each: not any(a > b for a, b in pairwise(_comparable(each)))),
        Overload(".min", items, type_, _extreme(min)),
        Overload(".max", items, type_, _extreme(max)),
        *([Overload(".sum", items, type_, _sum)] if type_ in (_INT, "double") else []),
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
    Overload("@_==_", (QUANTITY, QUANTITY), _BOOL, _quantities_equal),
    Overload("@_!=_", (QUANTITY, QUANTITY), _BOOL, lambda a, b: not _equal(a, b)),
    Overload("@@in", (QUANTITY, "list"), _BOOL, lambda item, items: any(_equal(item, each) for each in items)),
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
    *(overload for type_ in (_INT, "double", _BOOL, _STRING) for overload in _aggregates(type_)),
    Overload(".indexOf", ("list<dyn>", "dyn"), _INT, lambda items, item: _positions(items, item)[0]),
    Overload(".lastIndexOf", ("list<dyn>", "dyn"), _INT, lambda items, item: _positions(items, item)[-1]),
    Overload(".includes", ("dyn", "dyn"), _BOOL, _includes),
    Overload("@comparable", ("list",), "list", _comparable),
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
    *(Overload("@string", (type_,), _STRING, str) for type_ in (_STRING, _INT, IP, CIDR)),
    Overload("@string", (_BOOL,), _STRING, lambda value: "true" if value else "false"),
    Overload("@string", ("double",), _STRING, strings.of_double),
)
NAMES: Final = frozenset(overload.name for overload in OVERLOADS)

_BY_SIGNATURE: Final = {
    (overload.name, *(parameter.partition("<")[0] for parameter in overload.parameters)): overload.function
    for overload in OVERLOADS
}
