"""Splits the content of a manifest file into parsed documents."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any, Final

from scheduler.assembly.errors import ManifestError
from scheduler.config.encoding import to_utf8
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.inputs.json_text import json_values
from scheduler.simulate.inputs.yaml_text import YamlError, documents

if TYPE_CHECKING:
    from collections.abc import Iterator

_JSON_BEGINS: Final = re.compile(rb"\s*[{\[]")


def parse_documents(source: str, content: bytes, findings: list[Finding]) -> Iterator[tuple[str, Any, bool]]:
    """Yield (place, value, whether it is free of aliases) for each non-empty document. Raises ManifestError.

    Duplicate keys are appended to `findings`. JSON has its own parser, which is much faster than YAML's.
    """
    warnings: list[str] = []
    try:
        content = to_utf8(content)
        values = json_values(content, warnings) if _JSON_BEGINS.match(content) else None
    except ValueError as exc:
        raise ManifestError(f"{source}: {exc}") from exc
    if values is None:
        warnings.clear()
        yield from _yaml_documents(source, content.decode(), warnings)
    else:
        for number, value in enumerate(values, 1):
            yield (source if len(values) == 1 else f"{source}, document {number}"), value, True
    findings += [Finding(FindingKind.NOT_SIMULATED, source, warning) for warning in dict.fromkeys(warnings)]


def _yaml_documents(source: str, text: str, warnings: list[str]) -> Iterator[tuple[str, Any, bool]]:
    try:
        for number, (line, value) in enumerate(documents(text, warnings), 1):
            if value is not None:
                yield f"{source}, document {number} (line {line})", value, False
    except YamlError as exc:
        where = f"{source}, line {exc.line}, column {exc.column}" if exc.line else source
        nearby = "".join(text.splitlines()[max(exc.line - 2, 0) : exc.line])
        hint = "; if this is a template, render it first" if "{{" in nearby or "{%" in nearby else ""
        if not hint and "\t" in nearby:
            hint = "; YAML is indented with spaces, not tabs"
        raise ManifestError(f"{where}: {exc.detail}{hint}") from exc
