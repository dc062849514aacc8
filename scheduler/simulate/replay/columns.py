"""The columns of a replay's CSV file, and the pod that a row describes."""

from __future__ import annotations

import re
import unicodedata
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from scheduler.api.resource_names import is_extended, is_huge_pages
from scheduler.api.selector_text import selector_from_text
from scheduler.api.selectors import DOES_NOT_EXIST, EXISTS, IN, NOT_IN
from scheduler.simulate.replay.values import SECONDS, SUFFIXES

if TYPE_CHECKING:
    from scheduler.simulate.replay.values import Notation

TIMES: Final = ("arrival", "start", "end", "duration")
OF_ROW: Final = (*TIMES, "name", "count")
"""The fields that are not part of a pod's template."""

_NAMES: Final = {
    "arrival": "arrival, arrival time, submit, submit time, submitted, created, creation time, creation timestamp",
    "start": "start, start time, started, scheduled time",
    "end": "end, end time, finish, finish time, finished, deletion time",
    "duration": "duration, runtime, run time",
    "name": "name, pod, pod name, job, job name",
    "count": "count, replicas, pods",
    "namespace": "namespace",
    "priority": "priority, priority class, priority class name",
    "selector": "node selector, selector",
    "tolerations": "tolerations, toleration",
    "labels": "labels",
    "annotations": "annotations",
    "claim": "claim, claim template, resource claim template",
    "scheduler": "scheduler, scheduler name",
    "cpu": "cpu, cpus, cores, cpu request",
    "memory": "memory, mem, memory request",
    "ephemeral-storage": "ephemeral storage",
    "nvidia.com/gpu": "gpu, gpus, num gpu, num gpus",
}
_FIELDS: Final = {name.replace(" ", ""): field for field, names in _NAMES.items() for name in names.split(", ")}
_RESOURCES: Final = ("cpu", "memory", "ephemeral-storage")
_OPERATORS: Final = {IN: "In", NOT_IN: "NotIn", EXISTS: "Exists", DOES_NOT_EXIST: "DoesNotExist"}


class Column(NamedTuple):
    """A column: its position, its heading, the field or resource that it holds, and the unit of its bare numbers."""

    position: int
    heading: str
    field: str
    unit: str = ""


def column_of(position: int, heading: str) -> Column | None:
    """Return the column for a heading such as "Arrival", "memory (GiB)" or "cpu_milli", or None if it is unknown."""
    heading = unicodedata.normalize("NFKC", heading)
    if field := _field(heading):
        return Column(position, heading, field)
    if (match := re.fullmatch(r"(.+?)[\s_(\[]+(?:in )?([A-Za-z]+)[)\]]?", heading)) and (field := _field(match[1])):
        unit = match[2].lower()
        if unit in SECONDS if field in TIMES else (unit in SUFFIXES and _is_resource(field) and "gpu" not in field):
            return Column(position, heading, field, unit)
    return None


def _field(heading: str) -> str:
    if is_extended(heading.lower()) and "." in heading.partition("/")[0]:
        return heading.lower() if heading.isupper() or heading.istitle() else heading
    if is_huge_pages(heading) and " " not in heading:
        return heading
    return _FIELDS.get(re.sub(r"[\s_-]", "", heading.lower()), "")


def _is_resource(field: str) -> bool:
    return field in _RESOURCES or "/" in field or is_huge_pages(field)


def set_cell(pod: dict[str, Any], column: Column, text: str, notation: Notation) -> None:
    """Write a cell that is not empty into a pod's manifest. Raises ValueError."""
    field, spec = column.field, pod["spec"]
    if _is_resource(field):
        if amount := notation.quantity(field, text, column.unit):
            resources = spec["containers"][0]["resources"]
            for part in ("requests",) if field in _RESOURCES else ("requests", "limits"):
                resources.setdefault(part, {})[field] = amount
    elif field == "namespace":
        pod["metadata"][field] = text
    elif field in ("labels", "annotations"):
        pod["metadata"][field] = dict(map(_pair, _items(text)))
    else:
        spec |= _spec_fields(field, text, notation)


def _spec_fields(field: str, text: str, notation: Notation) -> dict[str, Any]:
    if field == "priority":
        return {"priorityClassName": text} if re.search("[a-z]", text) else {"priority": notation.whole(text)}
    if field == "selector":
        expressions = [
            {"key": each.key, "operator": _OPERATORS[each.operator], "values": list(each.values)}
            for each in selector_from_text(text.replace(";", ",")).requirements
        ]
        required = {"nodeSelectorTerms": [{"matchExpressions": expressions}]}
        return {"affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": required}}}
    if field == "tolerations":
        return {"tolerations": list(map(_toleration, _items(text)))}
    if field == "claim":
        claims = enumerate(_items(text))
        return {"resourceClaims": [{"name": f"c{index}", "resourceClaimTemplateName": name} for index, name in claims]}
    return {"schedulerName": text}


def _items(text: str) -> list[str]:
    return [item.strip() for item in re.split("[,;]", text) if item.strip()]


def _pair(text: str) -> tuple[str, str]:
    key, equals, value = text.partition("=")
    if not equals:
        raise ValueError("write KEY=VALUE, with commas between several")
    return key.strip(), value.strip()


def _toleration(text: str) -> dict[str, str]:
    taint, _, effect = text.partition(":")
    key, equals, value = taint.partition("=")
    return {"key": key, "operator": "Equal" if equals else "Exists", "value": value, "effect": effect}
