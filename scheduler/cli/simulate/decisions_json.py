"""Streams simulated decisions as JSON.

With 5,000 nodes a decision takes a third of a megabyte, mostly per-node values that repeat. Each distinct value is
encoded once, and only one encoded decision is in memory at a time.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import msgspec
from msgspec.structs import replace

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence

    from scheduler.simulate.decisions import PodDecision
    from scheduler.simulate.findings import Finding
    from scheduler.simulate.group_report import GroupReport

_INDENT: Final = b"  "
_DECISION: Final = _INDENT * 2
_FIELD: Final = _INDENT * 3
_NODE: Final = _INDENT * 4


def json_texts(
    decisions: Sequence[PodDecision],
    changes: Sequence[str],
    value: Callable[[PodDecision], dict[str, Any]],
    volcano: GroupReport | None = None,
    findings: Sequence[Finding] = (),
    *,
    summary: Mapping[str, object] | None = None,
) -> Iterator[bytes]:
    """Yield the JSON document in chunks: `summary`'s keys, any changes, findings and Volcano report, the decisions.

    `value` converts a decision to plain dicts and lists, with the nodes in `feasible` and `infeasible`.
    """
    writer = _Writer(value)
    yield b"{\n"
    for key, item in (summary or {}).items():
        yield b'%s"%s": %s,\n' % (_INDENT, key.encode(), _text(item, _INDENT))
    if changes:
        yield b'%s"changes": %s,\n' % (_INDENT, _text(list(changes), _INDENT))
    if findings:
        yield b'%s"findings": %s,\n' % (_INDENT, _text(findings, _INDENT))
    if volcano is not None:
        yield b'%s"volcano": %s,\n' % (_INDENT, _text(volcano, _INDENT))
    yield b'%s"decisions": [' % _INDENT
    separator = b"\n"
    for decision in decisions:
        yield separator
        yield from writer.decision(decision)
        separator = b",\n"
    yield b"\n%s]\n}\n" % _INDENT if decisions else b"]\n}\n"


def compact_texts(document: Mapping[str, object]) -> Iterator[bytes]:
    """Yield a JSON object in chunks, with one line for each key and for each item of a list."""
    separator = b"{\n"
    for key, value in document.items():
        yield b'%s%s"%s": ' % (separator, _INDENT, key.encode())
        if value and isinstance(value, list):
            lines = b",\n".join(_DECISION + msgspec.json.encode(item) for item in value)
            yield b"[\n%s\n%s]" % (lines, _INDENT)
        else:
            yield msgspec.json.encode(value)
        separator = b",\n"
    yield b"\n}\n"


class _Writer:
    """Encodes decisions, caching the JSON of node names and of the objects that many nodes and decisions share."""

    def __init__(self, value: Callable[[PodDecision], dict[str, Any]]) -> None:
        self._value = value
        self._names: dict[str, bytes] = {}
        self._texts: dict[int, bytes] = {}

    def decision(self, decision: PodDecision) -> Iterator[bytes]:
        """Yield the JSON of one decision, without a trailing newline."""
        record = decision.record
        rest = self._value(replace(decision, record=replace(record, feasible={}, infeasible={})))
        by_node: dict[str, Mapping[str, Any]] = {"feasible": record.feasible, "infeasible": record.infeasible}
        prefix = b"%s{\n" % _DECISION
        for name, item in rest.items():
            yield b'%s%s"%s": ' % (prefix, _FIELD, name.encode())
            nodes = by_node.get(name)
            yield _text(item, _FIELD) if not nodes else self._by_node(nodes)
            prefix = b",\n"
        yield b"\n%s}" % _DECISION

    def _by_node(self, values: Mapping[str, Any]) -> bytes:
        parts: list[bytes] = [b""] * (2 * len(values))
        parts[::2] = self._key_prefixes(values)
        parts[1::2] = self._items(values.values())
        parts[0] = b"{%s" % parts[0].removeprefix(b",")
        parts.append(b"\n%s}" % _FIELD)
        return b"".join(parts)

    def _key_prefixes(self, names: Iterable[str]) -> list[bytes]:
        """Return the text before each node's value: a comma, the indentation and the key."""
        known = self._names
        try:
            return list(map(known.__getitem__, names))
        except KeyError:
            for name in names:
                known[name] = b",\n%s%s: " % (_NODE, _text(name, b""))
            return list(map(known.__getitem__, names))

    def _items(self, items: Collection[Any]) -> list[bytes]:
        known = self._texts
        try:
            return list(map(known.__getitem__, map(id, items)))
        except KeyError:
            for item in items:
                if id(item) not in known:
                    known[id(item)] = _text(item, _NODE)
            return list(map(known.__getitem__, map(id, items)))


def _text(value: Any, indent: bytes) -> bytes:
    """Encode a value to follow its key, on a line that is indented by `indent`."""
    text = msgspec.json.format(msgspec.json.encode(value), indent=len(_INDENT))
    return text.replace(b"\n", b"\n%s" % indent)
