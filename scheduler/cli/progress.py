"""Shows a progress line on standard error, if that is a terminal."""

from __future__ import annotations

import sys
from contextlib import contextmanager
from typing import TYPE_CHECKING, Final

from scheduler.escaping import escape_line, unwrapped
from scheduler.simulate.progress import unseen

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.simulate.progress import Progress

_SHOWN_FROM: Final = 200
"""Smallest total that gets a progress bar. Work with an unknown total is always shown."""


@contextmanager
def progress_line() -> Iterator[Progress]:
    """Yield a progress callback, and clear the line on exit."""
    if not sys.stderr.isatty():
        yield unseen
        return
    from rich.console import Console
    from rich.progress import BarColumn, MofNCompleteColumn, Progress, TextColumn, TimeRemainingColumn

    columns = (TextColumn("{task.description}", markup=False), BarColumn(), MofNCompleteColumn(), TimeRemainingColumn())
    with Progress(*columns, console=Console(file=unwrapped(sys.stderr)), transient=True) as shown:
        task = shown.add_task("", total=None, visible=False)
        before = ""

        def show(what: str, done: int, total: int | None) -> None:
            nonlocal before
            visible = total is None or total >= _SHOWN_FROM
            if what != before:
                shown.reset(task, description=escape_line(what), total=total, completed=done, visible=visible)
                shown.refresh()
                before = what
            else:
                shown.update(task, completed=done, total=total, visible=visible)

        yield show
