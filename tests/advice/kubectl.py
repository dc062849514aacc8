"""Performs a suggestion's kubectl lines on a case."""

from __future__ import annotations

import json
import shlex
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from tests.advice.case import Case, Json


def perform(case: Case, line: str) -> None:
    """Edit the input as a kubectl line edits a cluster. Nodes that what-if flags may affect get a flag instead."""
    program, verb, *words = shlex.split(line)
    assert program == "kubectl"
    if verb == "uncordon":
        case.flags += ["--uncordon", *words]
        return
    resource, name, *rest = words
    item = next((one for one in (*case.applied, *case.cluster) if _is(one, resource, name)), None)
    if item is None and verb == "taint":
        case.flags += [f"--remove-taint={name}:{text.removesuffix('-')}" for text in rest]
        return
    assert item is not None, f"the input has no {resource} {name}"
    if verb == "delete":
        case.remove(item)
    elif verb == "taint":
        item["spec"]["taints"] = [one for one in item["spec"]["taints"] if f"{one['key']}:{one['effect']}-" not in rest]
    elif verb == "label":
        labels = dict(pair.split("=") for pair in rest if pair != "--overwrite")
        assert "--overwrite" in rest or not labels.keys() & item["metadata"]["labels"].keys()
        item["metadata"]["labels"].update(labels)
    else:
        assert verb == "patch"
        (_json_patch if "--type=json" in rest else _merge)(item, json.loads(rest[rest.index("-p") + 1]))


def _is(item: Json, resource: str, name: str) -> bool:
    return item["kind"].lower() == resource.partition(".")[0].removesuffix("s") and item["metadata"]["name"] == name


def _merge(item: Json, patch: Any) -> None:
    for key, value in patch.items():
        if value is None:
            item.pop(key, None)
        elif isinstance(value, dict):
            _merge(item.setdefault(key, {}), value)
        else:
            item[key] = value


def _json_patch(item: Json, operations: Any) -> None:
    for operation in operations:
        assert operation["op"] == "add"
        *path, last = operation["path"].split("/")[1:]
        parent: Any = item
        for key in path:
            parent = parent.setdefault(key, [])  # An API server adds default tolerations.
        if last == "-":
            parent.append(operation["value"])
        else:
            parent[last] = operation["value"]
