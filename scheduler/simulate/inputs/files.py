"""Reads small text files named by the user."""

from __future__ import annotations

from pathlib import Path

from scheduler.config.encoding import EncodingError, to_utf8
from scheduler.config.errors import ConfigError, plain


def read_text(path: str) -> str:
    """Return the text of a file. Raises ConfigError if it cannot be read or decoded."""
    try:
        return to_utf8(Path(path).read_bytes()).decode()
    except OSError as exc:
        raise ConfigError(path, [plain(exc.strerror or str(exc))]) from exc
    except EncodingError as exc:
        raise ConfigError(path, [plain(str(exc))]) from exc
