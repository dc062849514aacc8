"""Error messages and exit codes of the commands."""

from __future__ import annotations

import sys
from typing import Final

from scheduler.escaping import escape_line, escape_text

OK: Final = 0
FAILED: Final = 1
BAD_INPUT: Final = 2


def complain(problem: object, *, code: int = BAD_INPUT) -> int:
    """Print an error to standard error, prefixing each line with the command name, and return `code`."""
    text = str(problem)
    if isinstance(problem, OSError) and problem.filename:
        text = f"{problem.filename}: {problem.strerror}"
    for line in escape_text(text).splitlines() or [type(problem).__name__]:
        print(f"berth: error: {line}", file=sys.stderr)
    return code


def warn(problem: str) -> None:
    """Print a warning to standard error."""
    note(f"berth: warning: {problem}")


def note(text: str) -> None:
    """Print `text` to standard error as one line."""
    print(escape_line(text), file=sys.stderr)
