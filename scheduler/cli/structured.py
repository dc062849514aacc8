"""Prints values as JSON or YAML."""

from __future__ import annotations

import sys
from typing import Any

import msgspec
import yaml

from scheduler.escaping import document_encoding, escape_text

_LOADER: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
_DUMPER: Any = getattr(yaml, "CSafeDumper", yaml.SafeDumper)


class _Dumper(_DUMPER):  # type: ignore[misc]  # libyaml's faster dumper, if PyYAML has it
    """A YAML dumper that repeats equal values instead of using anchors."""

    def ignore_aliases(self, _data: Any) -> bool:
        """Disable aliases for every value."""
        return True


def as_json(value: Any) -> str:
    """Return a struct or plain value as indented JSON with a trailing newline."""
    return printable_json(msgspec.json.format(msgspec.json.encode(value), indent=2).decode() + "\n")


def as_yaml(value: Any) -> str:
    """Return a struct or plain value as YAML."""
    plain = msgspec.to_builtins(value)
    text: str = yaml.dump(plain, Dumper=_Dumper, sort_keys=False, allow_unicode=True, width=2**20)
    return printable_yaml(text)


def printable_json(text: str) -> str:
    """Return JSON of the same value that standard output can carry unchanged."""
    return escape_text(text, document_encoding(sys.stdout))


def printable_yaml(text: str) -> str:
    """Return YAML of the same value that standard output can carry unchanged."""
    if escape_text(text, document_encoding(sys.stdout)) == text:
        return text
    # YAML allows escapes only in double quotes, so the emitter has to add them.
    escaped: str = yaml.emit(yaml.parse(text, Loader=_LOADER), Dumper=_Dumper, allow_unicode=False, width=2**20)
    return escaped
