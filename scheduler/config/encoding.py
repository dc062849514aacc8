"""Converts users' text files to UTF-8."""

from __future__ import annotations

import codecs
import json


class EncodingError(ValueError):
    """The content is not Unicode text."""


def to_utf8(content: bytes) -> bytes:
    """Return UTF-8, UTF-16 or UTF-32 content as UTF-8 without byte order marks. Raises EncodingError.

    Windows PowerShell's `>` writes UTF-16. Concatenated files have further marks at the start of a line.
    """
    encoding = json.detect_encoding(content).removesuffix("-sig")
    if encoding == "utf-8" and content.isascii():
        return content
    try:
        text = content.decode(encoding)
    except UnicodeDecodeError as exc:
        raise EncodingError(f"not {encoding.upper()} text: {exc.reason} at byte {exc.start}") from exc
    if encoding != "utf-8":
        content = text.encode()
    return content.removeprefix(codecs.BOM_UTF8).replace(b"\n" + codecs.BOM_UTF8, b"\n")
