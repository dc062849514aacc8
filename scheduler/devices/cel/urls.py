"""URLs, as Kubernetes' CEL library parses them. Python's `urllib` accepts and splits them differently.

Source: k8s.io/apiserver/pkg/cel/library/urls.go and Go's net/url.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from ipaddress import IPv6Address
from typing import Final
from urllib.parse import quote, unquote

from scheduler.devices.cel.strings import go_quote

# The punctuation that each part leaves unescaped, besides "-._~".
_HOST: Final = "!$&'()*+,;=:[]<>\""
_USER: Final = "$&+,;="
_PATH: Final = "$&+,/:;=@"
_FRAGMENT: Final = _PATH + "?!()*"
_TOLERATED: Final = "!'()*[]%"

_BYTES: Final = "surrogateescape"  # An escape may stand for a byte that is not UTF-8.
_CONTROL: Final = re.compile(r"[\x00-\x1f\x7f]")
_SCHEME: Final = re.compile(r"(?:([A-Za-z][A-Za-z0-9+.-]*+):)?(.*)", re.DOTALL)
_BAD_ESCAPE: Final = re.compile(r"%(?![0-9A-Fa-f]{2})")
_BAD_HOST: Final = re.compile(rf"%(?!25|[89A-Fa-f][0-9A-Fa-f])|[^%\w.~{re.escape(_HOST)}\x80-\U0010ffff-]", re.ASCII)
_ZONE: Final = re.compile(rf"[%\w .~{re.escape(_HOST)}-]*", re.ASCII)
_USERINFO: Final = re.compile(r"[\w.:~!$&'()*+,;=%@-]*", re.ASCII)
_PORT: Final = re.compile(r"(?::[0-9]*)?")
_MAX_PARAMETERS: Final = 10_000


@dataclass(slots=True, frozen=True)
class Url:
    """A URL. Two are equal if Go prints them alike."""

    text: str
    scheme: str = field(default="", compare=False)
    host: str = field(default="", compare=False)
    escaped_path: str = field(default="", compare=False)
    raw_query: str = field(default="", compare=False)

    def host_and_port(self) -> tuple[str, str]:
        """Return the host without brackets, and the port or ""."""
        name, colon, port = self.host.rpartition(":")
        if not colon or not _PORT.fullmatch(colon + port):
            name, port = self.host, ""
        return name[1:-1] if name.startswith("[") and name.endswith("]") else name, port

    def query(self) -> dict[str, list[str]]:
        """Return the values of each parameter. Malformed parameters are left out."""
        values: dict[str, list[str]] = {}
        parameters = self.raw_query.replace("+", " ").split("&")
        for parameter in parameters if len(parameters) <= _MAX_PARAMETERS else ():
            if parameter and ";" not in parameter and not _BAD_ESCAPE.search(parameter):
                key, _, value = parameter.partition("=")
                values.setdefault(_unescaped(key), []).append(_unescaped(value))
        return values


def check(text: str) -> None:
    """Raise ValueError, with Go's message, unless the text is an absolute URL or an absolute path."""
    try:
        _parse(text, in_request=True)
    except ValueError as error:
        raise ValueError(f"parse {go_quote(text)}: {error}") from None


def parse(text: str) -> Url:
    """Return the URL in `text`. Raises ValueError."""
    try:
        check(text)
        return restore(text)
    except ValueError as error:
        raise ValueError(f"URL parse error during conversion from string: {error}") from None


def restore(text: str) -> Url:
    """Return the URL in a text that passed `check`."""
    start, _, fragment = text.partition("#")
    return _parse(start, in_request=False, end=f"#{_escaped(fragment, _FRAGMENT)}" if fragment else "")


def _parse(text: str, *, in_request: bool, end: str = "") -> Url:
    if _CONTROL.search(text):
        raise ValueError("net/url: invalid control character in URL")
    if not text or text[0] == ":":
        raise ValueError("missing protocol scheme" if text else "empty url")
    if text == "*":
        return Url(text, escaped_path=text)
    scheme, rest = _SCHEME.findall(text)[0]
    scheme = scheme.lower()
    rest, mark, query = rest.partition("?")
    start, host, end = f"{scheme}:" if scheme else "", "", mark + query + end
    if not rest.startswith("/"):
        if not scheme:
            raise ValueError("invalid URI for request")
        return Url(start + rest + end, scheme, raw_query=query)
    if rest.startswith("//") and (scheme or not (in_request or rest.startswith("///"))):
        authority, slash, path = rest[2:].partition("/")
        user, at, host = authority.rpartition("@")
        host, rest = _host(scheme, host), slash + path
        if at or host or rest or not scheme:
            start += f"//{_user(user)}{at}{quote(host, _HOST, errors=_BYTES)}"
    path = _escaped(rest, _PATH)
    # Unescaping may have given a lone path two slashes in front, which `restore` would take for a host.
    return Url(start + (rest if not start and path.startswith("//") else path) + end, scheme, host, path, query)


def _user(text: str) -> str:
    if not _USERINFO.fullmatch(text):
        raise ValueError("net/url: invalid userinfo")
    return ":".join(quote(_unescaped(part), _USER, errors=_BYTES) for part in text.split(":", 1))


def _host(scheme: str, text: str) -> str:
    if "[" in text[1:]:
        raise ValueError("invalid IP-literal")
    if text.startswith("["):
        address, bracket, port = text[1:].rpartition("]")
        if not bracket:
            raise ValueError("missing ']' in host")
    else:
        address = None
        colon = text.find(":") if scheme in ("http", "https") else text.rfind(":")
        port = text[colon:] if colon >= 0 else ""
    if not _PORT.fullmatch(port):
        raise ValueError(f"invalid port {go_quote(port)} after host")
    return _host_name(text) if address is None else f"[{_address(address)}]{port}"


def _address(text: str) -> str:
    address, percent, zone = text.partition("%25")
    address = _host_name(address)
    _host_name(zone.replace("%", ""))
    escaped = _unescaped("".join(re.findall("%.{0,2}", zone)))
    try:
        IPv6Address(address)
        if percent and not (zone and _ZONE.fullmatch(escaped)):
            raise ValueError
    except ValueError:
        raise ValueError("invalid IP-literal") from None
    return address + _unescaped(percent + zone)


def _host_name(text: str) -> str:
    if bad := _BAD_HOST.search(text):
        if bad[0] == "%":
            raise _invalid_escape(text, bad.start())
        raise ValueError(f"invalid character {go_quote(bad[0])} in host name")
    return _unescaped(text)


def _escaped(text: str, plain: str) -> str:
    """Return the text as written if it is properly escaped, and otherwise escape it again."""
    unescaped = _unescaped(text)
    return text if quote(text, plain + _TOLERATED) == text else quote(unescaped, plain, errors=_BYTES)


def _unescaped(text: str) -> str:
    if bad := _BAD_ESCAPE.search(text):
        raise _invalid_escape(text, bad.start())
    return unquote(text, errors=_BYTES)


def _invalid_escape(text: str, at: int) -> ValueError:
    return ValueError(f"invalid URL escape {go_quote(text[at:].encode()[:3].decode(errors=_BYTES))}")
