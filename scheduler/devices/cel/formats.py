"""The named formats of Kubernetes' CEL library, such as `format.dns1123Label()`.

Source: k8s.io/apiserver/pkg/cel/library/format.go and k8s.io/kube-openapi/pkg/validation/strfmt.
"""

from __future__ import annotations

import re
from calendar import monthrange
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Final

from scheduler.api import validation
from scheduler.devices.cel import urls

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

_UUID: Final = re.compile(r"(?i)[0-9a-f]{8}(?:-?[0-9a-f]{4}){3}-?[0-9a-f]{12}")
_BASE64: Final = re.compile(r"[A-Za-z0-9+/]++={0,2}")
_DATE: Final = re.compile(r"([0-9]{4})-(0[1-9]|1[0-2])-([0-9]{2})")
_TIME: Final = re.compile(r"(?:[01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](?:.[0-9]+)?(?:z|[+-][0-9]{2}:[0-9]{2})")


@dataclass(slots=True, frozen=True)
class Format:
    """One of `NAMES`."""

    name: str

    def problems(self, text: str) -> list[str]:
        """Return Kubernetes' reasons why the text does not have this format."""
        return list(_PROBLEMS[self.name](text))


def _as_prefix(problems: Callable[[str], Sequence[str]], text: str) -> Sequence[str]:
    """Validate a `generateName`. Kubernetes replaces a final dash and the byte before it with a letter."""
    if len(text) > 1 and text.endswith("-"):
        text = text.encode()[:-2].decode(errors="surrogateescape") + "a"
    return problems(text)


def _uri(text: str) -> list[str]:
    try:
        urls.check(text)
    except ValueError as error:
        return [str(error)]
    return []


def _is_date(text: str) -> bool:
    match = _DATE.fullmatch(text)
    return match is not None and 1 <= int(match[3]) <= monthrange(int(match[1]), int(match[2]))[1]


def _is_datetime(text: str) -> bool:
    date, time, *_ = *text.lower().split("t", 2), ""
    return _is_date(date) and _TIME.fullmatch(time) is not None


_OF_NAMES: Final[dict[str, Callable[[str], Sequence[str]]]] = {
    "dns1123Label": validation.dns_label_problems,
    "dns1123Subdomain": validation.dns_subdomain_problems,
    "dns1035Label": validation.dns1035_label_problems,
}
_PROBLEMS: Final[dict[str, Callable[[str], Sequence[str]]]] = {
    **_OF_NAMES,
    **{f"{name}Prefix": partial(_as_prefix, problems) for name, problems in _OF_NAMES.items()},
    # Without their caches, which would keep a selector's long strings.
    "qualifiedName": validation.label_key_problems.__wrapped__,
    "labelValue": validation.label_value_problems.__wrapped__,
    "uri": _uri,
    "uuid": lambda text: [] if _UUID.fullmatch(text) else ["does not match the UUID format"],
    "byte": lambda text: [] if _BASE64.fullmatch(text) and len(text) % 4 == 0 else ["invalid base64"],
    "date": lambda text: [] if _is_date(text) else ["invalid date"],
    "datetime": lambda text: [] if _is_datetime(text) else ["invalid datetime"],
}
NAMES: Final = tuple(_PROBLEMS)
