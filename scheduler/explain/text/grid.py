"""Tables and styled lines, printed as plain text to a pipe and in colour to a terminal."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple, TypeAlias

from scheduler.escaping import escape_line, unwrapped

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence
    from typing import TextIO

_GAP = 3
_COMMANDS = ("kubectl ", "$ ", "berth ")
"""Lines with these prefixes are commands to copy, so they are never wrapped."""


class Styled(NamedTuple):
    """Text with a rich style, such as "bold green". Only leading and trailing newlines break lines."""

    text: str
    style: str = ""


Cell: TypeAlias = str | Styled


class Grid(NamedTuple):
    """A table: column headings, rows with one cell per column, and the zero-based indexes of numeric columns."""

    columns: Sequence[Cell]
    rows: Sequence[Sequence[Cell]]
    numbers: frozenset[int] = frozenset()


Part: TypeAlias = Grid | Styled


def show(stream: TextIO, parts: Sequence[Part]) -> None:
    """Print the parts: styled and wrapped on a terminal, and otherwise plain and unwrapped so that grep finds lines."""
    stream = unwrapped(stream)
    parts = [_escaped(part, stream.encoding) for part in parts]
    if stream.isatty():
        _show_styled(stream, parts)
    else:
        stream.write("".join(f"{line.rstrip()}\n" for part in parts for line in _plain(part)))


def _escaped(part: Part, encoding: str | None) -> Part:
    def escape(cell: Cell) -> Cell:
        text = escape_line(_text(cell), encoding)
        return text if isinstance(cell, str) else Styled(text, cell.style)

    if isinstance(part, Styled):
        line = part.text.strip("\n")
        return Styled(part.text.replace(line, escape_line(line, encoding), 1), part.style)
    return Grid(list(map(escape, part.columns)), [list(map(escape, row)) for row in part.rows], part.numbers)


def _plain(part: Part) -> Iterator[str]:
    if isinstance(part, Styled):
        yield from part.text.split("\n")
        return
    rows = [[_text(cell) for cell in row] for row in (part.columns, *part.rows)]
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    line = (" " * _GAP).join(f"{{:{'>' if i in part.numbers else '<'}{w}}}" for i, w in enumerate(widths))
    for row in rows:
        yield line.format(*row)


def _text(cell: Cell) -> str:
    return cell if isinstance(cell, str) else cell.text


def _show_styled(stream: TextIO, parts: Sequence[Part]) -> None:
    from rich.console import Console
    from rich.table import Table
    from rich.text import Text

    def styled(cell: Cell) -> Text:
        return Text(cell) if isinstance(cell, str) else Text(cell.text, style=cell.style)

    console = Console(file=stream, highlight=False)
    for part in parts:
        if isinstance(part, Styled):
            console.print(styled(part), soft_wrap=part.text.lstrip().startswith(_COMMANDS))
            continue
        table = Table(box=None, pad_edge=False, show_edge=False, header_style="bold", padding=(0, _GAP, 0, 0))
        for index, column in enumerate(part.columns):
            table.add_column(styled(column), overflow="fold", justify="right" if index in part.numbers else "left")
        for row in part.rows:
            table.add_row(*map(styled, row))
        console.print(table)
