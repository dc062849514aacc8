r"""Escapes characters that a terminal would act on or cannot show.

The escapes are JSON's (`\n`, `\u001b`), so escaping a JSON document does not change its value.
"""

from __future__ import annotations

import codecs
import json
import re
from typing import TYPE_CHECKING, Any, Final

if TYPE_CHECKING:
    from collections.abc import Iterable
    from typing import BinaryIO, TextIO

# C0 except tab and newline, DEL, C1, bidirectional controls, line and paragraph separators, and lone surrogates.
_CONTROLS: Final = r"\x00-\x08\x0b-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ud800-\udfff"
_IN_TEXT: Final = re.compile(f"[{_CONTROLS}]")
_IN_LINE: Final = re.compile(rf"[\t\n{_CONTROLS}]")
_ERROR_HANDLER: Final = "berth-escape"


def _escape(characters: str) -> str:
    return json.dumps(characters)[1:-1]


def _escape_unencodable(exc: UnicodeError) -> tuple[str, int]:
    assert isinstance(exc, UnicodeEncodeError)
    return _escape(exc.object[exc.start : exc.end]), exc.end


codecs.register_error(_ERROR_HANDLER, _escape_unencodable)


def escape_line(text: str, encoding: str | None = None) -> str:
    """Return `text` as one line, escaping all control characters and those that `encoding` lacks."""
    return _encodable(text if text.isprintable() else _IN_LINE.sub(lambda match: _escape(match[0]), text), encoding)


def escape_text(text: str, encoding: str | None = None) -> str:
    """Return `text` escaped as by `escape_line`, but with its newlines and tabs."""
    return _encodable(_IN_TEXT.sub(lambda match: _escape(match[0]), text), encoding)


def escape_message(text: str) -> str:
    """Return `text` escaped, with continuation lines indented so that none looks like a new message."""
    return text if text.isprintable() else escape_text(text).replace("\n", "\n\t")


def _encodable(text: str, encoding: str | None) -> str:
    return text if encoding is None or text.isascii() else text.encode(encoding, _ERROR_HANDLER).decode(encoding)


def document_encoding(stream: TextIO) -> str:
    """Return the repertoire for JSON and YAML on `stream`. Their readers expect UTF-8, so others get ASCII."""
    return "utf-8" if codecs.lookup(stream.encoding or "utf-8").name == "utf-8" else "ascii"


class EscapingStream:
    """A text stream that applies `escape_text` to all that is written to it or to its `buffer`."""

    def __init__(self, stream: TextIO) -> None:
        self.wrapped = stream

    def write(self, text: str) -> int:
        """Write the escaped text."""
        self.wrapped.write(escape_text(text, self.wrapped.encoding))
        return len(text)

    def writelines(self, lines: Iterable[str]) -> None:
        """Write each line, escaped."""
        self.write("".join(lines))

    @property
    def buffer(self) -> _EscapingBuffer:
        """The binary stream, for documents whose data is JSON in UTF-8."""
        return _EscapingBuffer(self.wrapped.buffer, document_encoding(self.wrapped) if self.wrapped.isatty() else None)

    def __getattr__(self, name: str) -> Any:
        """Delegate to the wrapped stream."""
        return getattr(self.wrapped, name)


class _EscapingBuffer:
    """Escapes the control characters that JSON encoders leave. Each write must hold whole characters."""

    def __init__(self, stream: BinaryIO, encoding: str | None) -> None:
        self._stream = stream
        self._encoding = encoding
        self.flush = stream.flush

    def write(self, data: bytes) -> int:
        is_safe = data.isascii() and b"\x7f" not in data
        self._stream.write(data if is_safe else escape_text(data.decode(), self._encoding).encode())
        return len(data)

    def writelines(self, chunks: Iterable[bytes]) -> None:
        for chunk in chunks:
            self.write(chunk)


def unwrapped(stream: TextIO | EscapingStream) -> TextIO:
    """Return the stream without escaping, for colours and cursor movement. The caller must escape its own text."""
    return unwrapped(stream.wrapped) if isinstance(stream, EscapingStream) else stream
