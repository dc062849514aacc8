"""The fingerprint of a node's pods, as github.com/k8stopologyawareschedwg/podfingerprint defines its version 1."""

from __future__ import annotations

import struct
from functools import lru_cache
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from collections.abc import Iterable

_MASK: Final = (1 << 64) - 1
_P1: Final = 0x9E3779B185EBCA87
_P2: Final = 0xC2B2AE3D27D4EB4F
_P3: Final = 0x165667B19E3779F9
_P4: Final = 0x85EBCA77C2B2AE63
_P5: Final = 0x27D4EB2F165667C5


def fingerprint(pods: Iterable[tuple[str, str]]) -> str:
    """Return the fingerprint of (namespace, name) pairs in any order."""
    hashes = sorted(_pod_hash(*pod) for pod in pods)
    return f"pfp0v001{xxh64(struct.pack(f'<{len(hashes)}Q', *hashes)):016x}"


@lru_cache(maxsize=4096)
def _pod_hash(namespace: str, name: str) -> int:
    return xxh64(name.encode(), xxh64(namespace.encode()))


def xxh64(data: bytes, seed: int = 0) -> int:
    """Return the XXH64 hash. Only resyncs need it, and their inputs are short, so it is not worth a dependency."""
    done = len(data) // 32 * 32
    result = ((_stripes(data[:done], seed) if done else seed + _P5) + len(data)) & _MASK
    while len(data) - done >= 8:
        result = (_rotated(result ^ _round(0, struct.unpack_from("<Q", data, done)[0]), 27) * _P1 + _P4) & _MASK
        done += 8
    if len(data) - done >= 4:
        result = (_rotated(result ^ struct.unpack_from("<I", data, done)[0] * _P1, 23) * _P2 + _P3) & _MASK
        done += 4
    for byte in data[done:]:
        result = _rotated(result ^ byte * _P5, 11) * _P1 & _MASK
    result = (result ^ result >> 33) * _P2 & _MASK
    result = (result ^ result >> 29) * _P3 & _MASK
    return result ^ result >> 32


def _stripes(data: bytes, seed: int) -> int:
    lanes = [seed + _P1 + _P2, seed + _P2, seed, seed - _P1]
    for stripe in struct.iter_unpack("<4Q", data):
        lanes = list(map(_round, lanes, stripe))
    result = sum(map(_rotated, lanes, (1, 7, 12, 18)))
    for lane in lanes:
        result = ((result ^ _round(0, lane)) * _P1 + _P4) & _MASK
    return result


def _round(lane: int, word: int) -> int:
    return _rotated(lane + word * _P2, 31) * _P1 & _MASK


def _rotated(number: int, bits: int) -> int:
    number &= _MASK
    return (number << bits | number >> 64 - bits) & _MASK
