"""Encodes extender requests and parses their responses (k8s.io/kube-scheduler/extender/v1/types.go).

Field names are case-insensitive, as in Go, because extenders rely on that. Responses are untrusted input.
"""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any

import msgspec

from scheduler.api.int64 import fits64
from scheduler.client.extender.interface import ExtenderError, FilterResponse, HostScore, VictimUIDs

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping, Sequence

    from scheduler.client.extender.interface import CandidateVictims, PodIdentity

__all__ = [
    "about_nodes",
    "about_victims",
    "binding",
    "parse_bind_response",
    "parse_filter_response",
    "parse_preemption_response",
    "parse_priority_response",
]


def about_nodes(pod: bytes, *, names: Sequence[str] | None, nodes: Iterable[bytes] | None) -> bytes:
    """Encode ExtenderArgs: the full pod, with node names or full nodes."""
    listed = None if nodes is None else {"metadata": {}, "items": [msgspec.Raw(node) for node in nodes]}
    return msgspec.json.encode({"Pod": msgspec.Raw(pod), "Nodes": listed, "NodeNames": names})


def about_victims(
    pod: bytes, candidates: Mapping[str, CandidateVictims], whole: Mapping[str, Sequence[bytes]] | None
) -> bytes:
    """Encode ExtenderPreemptionArgs: each node's victims as UIDs, or as full pods if `whole` is given."""
    by_name = meta = None
    if whole is None:
        meta = {
            node: _victims(({"UID": victim.uid} for victim in victims.pods), victims)
            for node, victims in candidates.items()
        }
    else:
        by_name = {node: _victims(map(msgspec.Raw, whole[node]), victims) for node, victims in candidates.items()}
    return msgspec.json.encode({"Pod": msgspec.Raw(pod), "NodeNameToVictims": by_name, "NodeNameToMetaVictims": meta})


def binding(pod: PodIdentity, node: str) -> bytes:
    """Encode ExtenderBindingArgs."""
    return msgspec.json.encode({"PodName": pod.name, "PodNamespace": pod.namespace, "PodUID": pod.uid, "Node": node})


def parse_filter_response(body: bytes, *, names: bool) -> FilterResponse:
    """Parse an ExtenderFilterResult. With `names`, NodeNames takes precedence over Nodes; otherwise it is ignored.

    A response with neither field rejects all nodes. Raises ExtenderError if it is malformed or reports an error.
    """
    result = _Fields(_first_value(body), "ExtenderFilterResult")
    if error := result.text("Error"):
        raise ExtenderError(error)
    listed = result.texts("NodeNames")
    nodes = result.object("Nodes")
    feasible: list[str] = []
    whole = False
    if names and listed is not None:
        feasible = listed
    elif nodes is not None:
        feasible = [_node_name(node) for node in nodes.items("items")]
        whole = True
    return FilterResponse(
        feasible, result.text_map("FailedNodes"), result.text_map("FailedAndUnresolvableNodes"), whole
    )


def parse_priority_response(body: bytes) -> list[HostScore]:
    """Parse a HostPriorityList. Raises ExtenderError."""
    value = _first_value(body)
    if value is None:
        return []
    if not isinstance(value, list):
        raise ExtenderError(f"json: cannot unmarshal {_kind(value)} into Go value of type v1.HostPriorityList")
    entries = (_Fields(entry, "HostPriority") for entry in value)
    return [HostScore(entry.text("Host"), entry.integer("Score")) for entry in entries]


def parse_bind_response(body: bytes) -> None:
    """Parse an ExtenderBindingResult. Raises ExtenderError if it is malformed or reports an error."""
    if error := _Fields(_first_value(body), "ExtenderBindingResult").text("Error"):
        raise ExtenderError(error)


def parse_preemption_response(body: bytes) -> dict[str, VictimUIDs]:
    """Parse an ExtenderPreemptionResult into victim UIDs by node. Raises ExtenderError."""
    by_node = _Fields(_first_value(body), "ExtenderPreemptionResult").mapping("NodeNameToMetaVictims")
    result = {}
    for node, value in by_node.items():
        victims = _Fields(value, "MetaVictims")
        uids = [_Fields(pod, "MetaPod").text("UID") for pod in victims.items("Pods")]
        result[node] = VictimUIDs(uids, victims.integer("NumPDBViolations"))
    return result


def _victims(pods: Iterable[Any], victims: CandidateVictims) -> dict[str, Any]:
    return {"Pods": list(pods), "NumPDBViolations": victims.pdb_violations}


def _node_name(node: Any) -> str:
    metadata = _Fields(node, "Node").object("metadata")
    return "" if metadata is None else metadata.text("name")


class _Fields:
    """Reads a JSON object as Go does: names are case-insensitive, and null or absent fields have the zero value."""

    __slots__ = ("_type", "_values")

    def __init__(self, value: Any, type_: str) -> None:
        if value is not None and not isinstance(value, dict):
            raise ExtenderError(f"json: cannot unmarshal {_kind(value)} into Go value of type v1.{type_}")
        self._type = type_
        self._values: dict[str, Any] = {}
        for key, field in (value or {}).items():
            if field is not None:
                self._values[key.lower()] = field

    def text(self, field: str) -> str:
        value = self._values.get(field.lower(), "")
        return value if isinstance(value, str) else self._raise_type_error(field, value, "string")

    def integer(self, field: str) -> int:
        value = self._values.get(field.lower(), 0)
        if isinstance(value, bool) or not isinstance(value, int) or not fits64(value):
            self._raise_type_error(field, value, "int64")
        return int(value)

    def items(self, field: str) -> list[Any]:
        value = self._values.get(field.lower(), [])
        return value if isinstance(value, list) else self._raise_type_error(field, value, "[]")

    def texts(self, field: str) -> list[str] | None:
        value = self._values.get(field.lower())
        if value is None:
            return None
        if not isinstance(value, list):
            self._raise_type_error(field, value, "[]string")
        return [item if isinstance(item, str) else self._text_of(field, item) for item in value]

    def mapping(self, field: str) -> dict[str, Any]:
        value = self._values.get(field.lower(), {})
        return value if isinstance(value, dict) else self._raise_type_error(field, value, "map")

    def text_map(self, field: str) -> dict[str, str]:
        return {key: self._text_of(field, value) for key, value in self.mapping(field).items()}

    def object(self, field: str) -> _Fields | None:
        value = self._values.get(field.lower())
        return None if value is None else _Fields(value, field)

    def _text_of(self, field: str, value: Any) -> str:
        if value is None:
            return ""
        return value if isinstance(value, str) else self._raise_type_error(field, value, "string")

    def _raise_type_error(self, field: str, value: Any, wanted: str) -> Any:
        shown = f"number {value}" if _kind(value) == "number" and wanted == "int64" else _kind(value)
        raise ExtenderError(
            f"json: cannot unmarshal {shown} into Go struct field {self._type}.{field} of type {wanted}"
        )


def _kind(value: Any) -> str:
    """Return the name that Go's encoding/json uses for the value's type."""
    if value is None:
        return "null"
    return _KINDS[type(value)]


_KINDS: dict[type[Any], str] = {
    bool: "bool",
    int: "number",
    float: "number",
    str: "string",
    list: "array",
    dict: "object",
}


def _constant(name: str) -> Any:
    raise ExtenderError(f"invalid character '{name[0]}' looking for beginning of value")


_DECODER = json.JSONDecoder(parse_constant=_constant)


def _first_value(body: bytes) -> Any:
    """Decode the first JSON value of a response and ignore the rest, as Go's decoder does."""
    text = body.decode(errors="replace").lstrip(" \t\r\n")
    if not text:
        raise ExtenderError("EOF")
    try:
        return _DECODER.raw_decode(text)[0]
    except json.JSONDecodeError as exc:
        if exc.pos >= len(text) or exc.msg.startswith("Unterminated string"):
            raise ExtenderError("unexpected EOF") from exc
        character = text[exc.pos]
        if exc.msg == "Expecting value":
            raise ExtenderError(f"invalid character '{character}' looking for beginning of value") from exc
        raise ExtenderError(f"invalid character '{character}': {exc.msg}") from exc
    except (RecursionError, ValueError) as exc:
        raise ExtenderError(str(exc)) from exc
