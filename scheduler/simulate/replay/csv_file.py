"""Reads the arrivals of a CSV file, as spreadsheets save it."""

from __future__ import annotations

import csv
import io
import math
import re
from itertools import islice
from typing import TYPE_CHECKING, Any, Final, TypeVar, cast

from msgspec.structs import replace

from scheduler.api.objects import Pod
from scheduler.assembly.errors import ManifestError
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.inputs.decoding import decode_document
from scheduler.simulate.replay.columns import OF_ROW, Column, column_of, set_cell
from scheduler.simulate.replay.trace import Arrival
from scheduler.simulate.replay.values import OFFSET, Notation

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from scheduler.simulate.inputs.collection import Manifests

T = TypeVar("T")

_HEADER_WITHIN: Final = 30
_MAX_COUNT: Final = 1_000_000
_SERIAL_DATES: Final = (40_000, 60_000)
"""The days since 1900 by which spreadsheets store the years 2009 to 2064."""


class CsvFile:
    """A file's text. Notes and findings go to `manifests`. Raises ManifestError, which names line and column."""

    def __init__(self, source: str, text: str, manifests: Manifests) -> None:
        self._source, self._manifests = source, manifests
        declared = re.match(r'"?sep=(.)"?[^\r\n]*', text, re.IGNORECASE)
        self._text = text[declared.end() :] if declared else text
        self._delimiter, self._header_line, self._headings = self._find_header(declared[1] if declared else ",;\t|")
        self._columns: dict[str, Column] = {}
        self._read_header()
        self._of_template = [column for field, column in self._columns.items() if field not in OF_ROW]
        self._unnamed = [position for position, heading in enumerate(self._headings) if not heading]
        self._notation = Notation(self._values, decimal_point=self._delimiter == ",")
        self._templates: dict[tuple[str, ...], tuple[Pod, str]] = {}
        self._form = ""
        self._line = 0
        self._row: list[str] = []

    def arrivals(self) -> list[Arrival]:
        """Return an arrival for each row that has pods."""
        found, width = [], len(self._headings)
        for line, row in self._body():
            self._line, self._row = line, row + [""] * (width - len(row))
            if any(row[width:]) or any(self._row[position] for position in self._unnamed if position):
                problem = f"a value has no heading; put quotes around values that contain {self._delimiter!r}"
                raise ManifestError(f"{self._source}: line {self._line}: {problem}")
            if row != self._headings[: len(row)] and (arrival := self._arrival()).count:
                found.append(arrival)
        column, (low, high) = self._columns.get("arrival") or self._columns["start"], _SERIAL_DATES
        if not column.unit and all(low < each.time < high for each in found) and any(each.time % 1 for each in found):
            problem = "these could be seconds or a spreadsheet's dates; add (s) or (days) to the column's name"
            raise ManifestError(f"{self._source}: column {column.heading}: {problem}")
        return found

    def _rows(self, delimiter: str, *, strict: bool = True) -> Iterator[tuple[int, list[str]]]:
        stream = io.StringIO(self._text, newline="")
        reader = csv.reader(stream, delimiter=delimiter, skipinitialspace=True)
        try:
            for row in reader:
                cells = [cell.strip() for cell in row]
                if strict and any(cell.count("\n") and cell.count(delimiter) > 1 for cell in cells):
                    raise csv.Error("a quote before this line is not closed")
                if any(cells) and not (cells[0].startswith("# ") and not any(cells[1:])):
                    yield reader.line_num, cells
        except csv.Error as exc:
            raise ManifestError(f"{self._source}: line {reader.line_num}: {exc}") from exc

    def _body(self) -> Iterator[tuple[int, list[str]]]:
        return ((line, row) for line, row in self._rows(self._delimiter) if line > self._header_line)

    def _values(self) -> Iterator[str]:
        positions = {column.position for field, column in self._columns.items() if field != "name"}
        return (cell for _, row in self._body() for position, cell in enumerate(row) if position in positions)

    def _find_header(self, delimiters: str) -> tuple[str, int, list[str]]:
        """Return the delimiter, line and cells of the row that has an arrival column and the most known headings."""
        best: tuple[int, tuple[str, int, list[str]]] | None = None
        for delimiter in delimiters:
            for line, row in islice(self._rows(delimiter, strict=False), _HEADER_WITHIN):
                fields = {column.field for column in map(column_of, range(len(row)), row) if column}
                if fields & {"arrival", "start"} and (best is None or len(fields) > best[0]):
                    best = len(fields), (delimiter, line, row)
        if best is None:
            example = "name,arrival,duration,cpu,memory,nvidia.com/gpu"
            raise ManifestError(f"{self._source}: no header has a column named arrival; write one like {example}")
        return best[1]

    def _read_header(self) -> None:
        unknown = []
        for position, heading in enumerate(self._headings):
            if (column := column_of(position, heading)) is None:
                if column_of(position, heading.partition("(")[0].strip()) is not None:
                    problem = f"{heading}: unknown unit; write one such as (MiB), (GiB), (milli), (s) or (h)"
                    raise ManifestError(f"{self._source}: line {self._header_line}, column {position + 1}: {problem}")
                unknown += [heading] if heading else []
            elif (first := self._columns.setdefault(column.field, column)) is not column:
                problem = f"the columns {first.heading} and {heading} both give the {column.field}; remove one"
                raise ManifestError(f"{self._source}: line {self._header_line}: {problem}")
        if unknown:
            message = f"these columns are unknown and were ignored: {', '.join(unknown)}"
            self._manifests.findings.append(Finding(FindingKind.NOT_SIMULATED, self._source, message))

    def _error(self, column: Column, problem: object) -> ManifestError:
        place = f"{self._source}: line {self._line}, column {column.position + 1} ({column.heading})"
        return ManifestError(f"{place}: {self._row[column.position][:60]!r}: {problem}")

    def _cell(self, field: str, parse: Callable[[str, str], T]) -> T | None:
        if (column := self._columns.get(field)) is None or not (text := self._row[column.position]):
            return None
        try:
            return parse(text, column.unit)
        except ValueError as exc:
            raise self._error(column, exc) from exc

    def _time(self, text: str, unit: str) -> float:
        seconds, form = self._notation.moment(text, unit)
        self._form = self._form or form
        if form != self._form:
            raise ValueError(f"it is {form}, but an earlier time is {self._form}")
        return seconds

    def _count(self, text: str, _unit: str) -> int:
        if not 0 <= (count := self._notation.whole(text)) <= _MAX_COUNT:
            raise ValueError(f"it must be between 0 and {_MAX_COUNT:,}")
        return count

    def _arrival(self) -> Arrival:
        time, start, end = (self._cell(field, self._time) for field in ("arrival", "start", "end"))
        if (time := start if time is None else time) is None:
            column = self._columns.get("arrival") or self._columns["start"]
            raise self._error(column, f"every row needs an arrival: {OFFSET} such as 90s, or a date")
        duration = self._cell("duration", self._notation.duration)
        if duration is None:
            duration = math.inf if end is None else end - (time if start is None else start)
        if duration < 0:
            raise self._error(self._columns["end"], "it is before the pod's start")
        name = self._cell("name", lambda text, _: text) or f"line-{self._line}"
        count = self._cell("count", self._count)
        return Arrival(time, duration, name, *self._template(name), 1 if count is None else count)

    def _template(self, name: str) -> tuple[Pod, str]:
        key = tuple([self._row[column.position] for column in self._of_template])
        if key not in self._templates:
            manifest: dict[str, Any] = {
                "apiVersion": "v1",
                "kind": "Pod",
                "metadata": {"name": name, "namespace": self._manifests.namespace or "default"},
                "spec": {"containers": [{"name": "main", "resources": {}}]},
            }
            for column, text in zip(self._of_template, key, strict=True):
                try:
                    if text:
                        set_cell(manifest, column, text, self._notation)
                except ValueError as exc:
                    raise self._error(column, exc) from exc
            place, scheduler = f"{self._source}: line {self._line}", manifest["spec"].get("schedulerName", "")
            pod = cast("Pod", decode_document(place, manifest, Pod, own=True))
            self._templates[key] = replace(pod, spec=replace(pod.spec, scheduler_name=scheduler)), place
        return self._templates[key]
