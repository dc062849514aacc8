"""The subset of HPACK (RFC 7541) that API requests and responses need.

Neither direction uses a dynamic table: requests use literals, and the server's table size is set to 0. Each header
block is therefore self-contained, and only a response's status and Retry-After need to be decoded.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

__all__ = ["HeaderError", "path_field", "read_head", "request_fields"]

_METHODS: Final = {"GET": b"\x82", "POST": b"\x83"}
_HTTPS: Final = b"\x87"
_AUTHORITY, _METHOD, _PATH = 1, 2, 4
_STATUSES: Final = range(8, 15)
"""Indices of ":status" in the static table."""
_INDEXED_STATUSES: Final = (200, 204, 206, 304, 400, 404, 500)
_RETRY_AFTER: Final = 53
_LAST_STATIC: Final = 61
_NEVER_INDEXED: Final = 0x10
_HUFFMAN: Final = 0x80
_DIGITS: Final = ("00000", "00001", "00010", "011001", "011010", "011011", "011100", "011101", "011110", "011111")
_MIN_ERROR_STATUS: Final = 400
_MAX_DIGITS: Final = 20

_String = tuple[bool, bytes]
"""Whether a string is Huffman-coded, and its bytes."""


class HeaderError(Exception):
    """A header block is malformed or requires a dynamic table."""


def request_fields(method: str, authority: str, headers: Mapping[str, str]) -> tuple[bytes, bytes]:
    """Encode the header fields that precede a request's path, and those that follow it.

    Raises ValueError if a header value has unprintable characters.
    """
    before = (_METHODS.get(method) or _literal(_METHOD, method)) + _HTTPS + _literal(_AUTHORITY, authority)
    after = b""
    for name, value in headers.items():
        if not value.isprintable():
            raise ValueError(f"the value of the header {name} contains invalid characters")
        after += bytes((_NEVER_INDEXED,)) + _string(name.lower()) + _string(value)
    return before, after


def path_field(path: str) -> bytes:
    """Encode the :path field."""
    return _literal(_PATH, path)


def read_head(block: bytes) -> tuple[int, str]:
    """Return a response's status and, for an error, its numeric Retry-After (else ""). Raises HeaderError."""
    try:
        if block[:1] == b" ":  # a dynamic table size update to 0
            block = block[1:]
        status = _STATUS_TABLE.get(block[:1]) or _STATUS_TABLE.get(block[: 2 + (block[1] & ~_HUFFMAN)])
        if status is not None and status < _MIN_ERROR_STATUS:
            return status, ""
        fields = list(_fields(block))
    except IndexError as exc:
        raise HeaderError("a header block ends too early") from exc
    digits = next((_digits(value) for name, value in fields if name in _STATUSES), "")
    if len(digits) != 3 or digits[0] == "0":
        raise HeaderError("the response has no status")
    if int(digits) < _MIN_ERROR_STATUS:
        return int(digits), ""
    return int(digits), next((_digits(value) for name, value in fields if name == _RETRY_AFTER), "")


def _fields(block: bytes) -> Iterator[tuple[int, _String]]:
    """Yield each field's static table index (0 for an unknown name) and undecoded value."""
    at = 0
    while at < len(block):
        first = block[at]
        if first & 0x80:
            index, at = _integer_at(block, at, 7)
            if index > _LAST_STATIC or not index:
                raise HeaderError(f"invalid header table index {index}")
            yield index, (False, b"%d" % _INDEXED_STATUSES[index - _STATUSES[0]] if index in _STATUSES else b"")
            continue
        if first & 0xE0 == 0x20:
            size, at = _integer_at(block, at, 5)
            if size:
                raise HeaderError("the server uses a dynamic table, which is disabled")
            continue
        index, at = _integer_at(block, at, 6 if first & 0x40 else 4)
        if not index:
            name, at = _string_at(block, at)
            index = _NAMES.get(name, 0)
        elif index > _LAST_STATIC:
            raise HeaderError(f"invalid header table index {index}")
        value, at = _string_at(block, at)
        yield index, value


def _literal(name: int, value: str) -> bytes:
    return bytes((name,)) + _string(value)


def _string(text: str) -> bytes:
    raw = text.encode()
    size = len(raw)
    if size < 0x7F:
        return bytes((size,)) + raw
    length = bytearray((0x7F,))
    size -= 0x7F
    while size >= 0x80:
        length.append(size & 0x7F | 0x80)
        size >>= 7
    length.append(size)
    return bytes(length) + raw


def _integer_at(block: bytes, at: int, bits: int) -> tuple[int, int]:
    """Return the integer at offset `at`, and the offset after it (RFC 7541, 5.1)."""
    prefix_max = (1 << bits) - 1
    value = block[at] & prefix_max
    at += 1
    if value < prefix_max:
        return value, at
    for shift in range(0, 35, 7):
        more = block[at]
        at += 1
        value += (more & 0x7F) << shift
        if not more & 0x80:
            return value, at
    raise HeaderError("an integer in a header block is too large")


def _string_at(block: bytes, at: int) -> tuple[_String, int]:
    """Return the undecoded string at offset `at`, and the offset after it."""
    coded = block[at] & _HUFFMAN
    size, at = _integer_at(block, at, 7)
    if at + size > len(block):
        raise IndexError
    return (bool(coded), block[at : at + size]), at + size


def _digits(value: _String) -> str:
    """Return the digits of a number, plain or Huffman-coded; "" for anything else."""
    coded, raw = value
    if len(raw) > _MAX_DIGITS:
        return ""
    if not coded:
        return raw.decode() if raw.isdigit() else ""
    bits = "".join(f"{byte:08b}" for byte in raw)
    digits, at = "", 0
    while len(bits) - at >= 5:
        code = bits[at : at + 5]
        if code not in _DIGITS:
            code = bits[at : at + 6]
        if code not in _DIGITS:
            break
        digits += str(_DIGITS.index(code))
        at += len(code)
    padding = bits[at:]
    return digits if len(padding) < 8 and "0" not in padding else ""


def _huffman_encode(digits: str) -> bytes:
    bits = "".join(_DIGITS[int(digit)] for digit in digits)
    bits += "1" * (-len(bits) % 8)
    return int(bits, 2).to_bytes(len(bits) // 8, "big")


def _status_table() -> dict[bytes, int]:
    """Build a lookup table from the encodings of the :status field to the common status codes."""
    table = {bytes((0x80 | index,)): code for index, code in zip(_STATUSES, _INDEXED_STATUSES, strict=True)}
    for status in range(200, 205):
        plain, coded = str(status).encode(), _huffman_encode(str(status))
        for kind in (0, 0x10, 0x40):
            for index in _STATUSES:
                if kind != 0x40 and index >= 0x0F:
                    continue
                table[bytes((kind | index, len(plain))) + plain] = status
                table[bytes((kind | index, _HUFFMAN | len(coded))) + coded] = status
    return table


_STATUS_TABLE: Final = _status_table()
_NAMES: Final = {
    (False, b"retry-after"): _RETRY_AFTER,
    (True, bytes.fromhex("b0a9b3d2c39525b3")): _RETRY_AFTER,
    (False, b":status"): _STATUSES[0],
    (True, bytes.fromhex("b8848d36a3")): _STATUSES[0],
}
